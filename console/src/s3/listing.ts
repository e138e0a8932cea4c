// Listings of objects and versions. Names are requested URL-encoded, because XML cannot express
// every key.
import { requestXml } from "./request";
import { childrenOf, textOf } from "./xml";

export interface Folder {
  kind: "folder";
  key: string;
  /** It has only deleted objects. */
  isDeleted?: boolean;
  /** In a selection: everything that starts with `key`, which need not end with a slash, instead of the folder itself. */
  isContents?: boolean;
}

/** An object or one of its versions. */
export interface Version {
  kind: "object" | "marker";
  key: string;
  /** Absent in a listing of current objects. */
  versionId?: string;
  isLatest: boolean;
  size: number;
  modifiedMs: number;
  storageClass: string;
  /** With its quotes. Absent for a delete marker. */
  listedEtag?: string;
}

export type Entry = Folder | Version;

export interface ListQuery {
  bucket: string;
  prefix: string;
  /** Whether keys are grouped into folders at the next slash. */
  hasFolders: boolean;
  hasVersions: boolean;
}

/** The query parameters that select the next page. */
export type Cursor = Record<string, string | undefined>;

export interface Page {
  /** In the order of the keys' UTF-8 bytes; versions of a key are newest first. */
  entries: Entry[];
  next?: Cursor;
}

/** Orders keys as S3 does. UTF-16 order differs from it for characters beyond U+FFFF. */
export function compareKeys(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a.charCodeAt(at) === b.charCodeAt(at)) at++;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}

function nameOf(parent: Element, element: string): string {
  return decodeURIComponent(textOf(parent, element));
}

function readEntry(element: Element): Entry {
  if (element.localName === "CommonPrefixes") return { kind: "folder", key: nameOf(element, "Prefix") };
  return {
    kind: element.localName === "DeleteMarker" ? "marker" : "object",
    key: nameOf(element, "Key"),
    versionId: textOf(element, "VersionId") || undefined,
    isLatest: textOf(element, "IsLatest") !== "false",
    size: Number(textOf(element, "Size")),
    modifiedMs: Date.parse(textOf(element, "LastModified")),
    storageClass: textOf(element, "StorageClass"),
    listedEtag: textOf(element, "ETag") || undefined,
  };
}

export async function listPage(query: ListQuery, cursor?: Cursor, signal?: AbortSignal): Promise<Page> {
  const result = await requestXml({
    bucket: query.bucket,
    query: {
      ...(query.hasVersions ? { versions: "" } : { "list-type": "2" }),
      "encoding-type": "url",
      prefix: query.prefix,
      delimiter: query.hasFolders ? "/" : undefined,
      ...cursor,
    },
    signal,
  });
  const entries = childrenOf(result, "Contents", "Version", "DeleteMarker", "CommonPrefixes").map(readEntry);
  entries.sort((a, b) => compareKeys(a.key, b.key));
  if (textOf(result, "IsTruncated") !== "true") return { entries };
  const next = query.hasVersions
    ? {
        "key-marker": nameOf(result, "NextKeyMarker"),
        "version-id-marker": textOf(result, "NextVersionIdMarker") || undefined,
      }
    : { "continuation-token": textOf(result, "NextContinuationToken") };
  return { entries, next };
}

/** A listing of versions also has the folders in which every object is deleted. This marks them. */
export async function markDeletedFolders(
  bucket: string,
  prefix: string,
  entries: Entry[],
  signal: AbortSignal,
): Promise<Entry[]> {
  const folders = entries.filter(({ kind }) => kind === "folder");
  const [first, last] = [folders[0], folders.at(-1)];
  if (!first || !last) return entries;
  const live = new Set<string>();
  let cursor: Cursor | undefined = { "start-after": first.key.slice(0, -1) || undefined };
  while (cursor) {
    const page = await listPage({ bucket, prefix, hasFolders: true, hasVersions: false }, cursor, signal);
    for (const { key } of page.entries) live.add(key);
    cursor = compareKeys(page.entries.at(-1)?.key ?? "", last.key) < 0 ? page.next : undefined;
  }
  return entries.map((entry) => (entry.kind === "folder" ? { ...entry, isDeleted: !live.has(entry.key) } : entry));
}

/** Groups the adjacent versions of each key. */
export function historiesOf(versions: Version[]): Version[][] {
  const histories: Version[][] = [];
  for (const version of versions) {
    const history = histories.at(-1);
    if (history?.[0]?.key === version.key) history.push(version);
    else histories.push([version]);
  }
  return histories;
}

/** A page of the versions of exactly one key. */
export async function listVersionsOf(
  bucket: string,
  key: string,
  cursor?: Cursor,
  signal?: AbortSignal,
): Promise<Page> {
  const page = await listPage({ bucket, prefix: key, hasFolders: true, hasVersions: true }, cursor, signal);
  // A key sorts before all longer keys that start with it.
  const entries = page.entries.filter((entry) => entry.key === key);
  return entries.length < page.entries.length ? { entries } : page;
}

export interface PointInTime {
  bucket: string;
  prefix: string;
  atMs: number;
}

/** A page of the versions that were current at a time. Only the last page can be empty. */
export async function listAtTime({ bucket, prefix, atMs }: PointInTime, cursor?: Cursor, signal?: AbortSignal) {
  const rows: Version[] = [];
  let next = cursor;
  do {
    const page = await listPage({ bucket, prefix, hasFolders: false, hasVersions: true }, next, signal);
    let decidedKey: string | undefined;
    for (const entry of page.entries) {
      if (entry.kind === "folder" || entry.key === decidedKey || entry.modifiedMs > atMs) continue;
      decidedKey = entry.key;
      if (entry.kind === "object") rows.push(entry);
    }
    // Without a version marker, the next page skips the older versions of the key.
    next = page.next && page.next["key-marker"] === decidedKey ? { "key-marker": decidedKey } : page.next;
  } while (next && rows.length === 0);
  return { rows, next };
}
