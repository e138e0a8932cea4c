// Deletes objects and versions in batches.
import { type Version, listVersionsOf } from "./listing";
import { hasStatus, request, requestXml, withRetries } from "./request";
import { childrenOf, isXmlText, textOf, toXml } from "./xml";

const BATCH_KEYS = 1000;
/** Only a delete marker has an empty ETag. */
const MARKER_ETAG = '""';

export const OUTDATED = "Another client has written this object meanwhile. Review its versions, and delete it again.";

interface Target {
  key: string;
  versionId?: string;
  /** Deletes only an object with this ETag. `*` matches any object. */
  etag?: string;
}

export interface DeleteFailure extends Target {
  code: string;
  message: string;
}

/** Unless versioning is enabled, every write gets the ID null. The server then compares the ETag at the commit. */
export function asListed({ key, versionId, listedEtag }: Version): Target {
  return { key, versionId, etag: versionId === "null" ? (listedEtag ?? MARKER_ETAG) : undefined };
}

export function batchesOf<T>(items: T[]): T[][] {
  const length = Math.ceil(items.length / BATCH_KEYS);
  return Array.from({ length }, (_, index) => items.slice(index * BATCH_KEYS, (index + 1) * BATCH_KEYS));
}

/** Returns the ID of the delete marker, if it creates one. */
export async function deleteObject(bucket: string, { key, versionId, etag }: Target): Promise<string | undefined> {
  const headers = etag === undefined ? undefined : { "If-Match": etag };
  const response = await request({ method: "DELETE", bucket, key, query: { versionId }, headers });
  return response.headers.get("x-amz-version-id") ?? undefined;
}

/** Throws only errors that concern more than the target. */
async function tryToDelete(bucket: string, target: Target): Promise<{ markerId?: string; failure?: DeleteFailure }> {
  try {
    return { markerId: await withRetries(() => deleteObject(bucket, target)) };
  } catch (error) {
    if (!hasStatus(error, 400, 403, 404, 412) || !error.code) throw error;
    return { failure: { ...target, code: error.status === 404 ? "NoSuchKey" : error.code, message: error.message } };
  }
}

export async function deleteMany(bucket: string, targets: Target[]): Promise<DeleteFailure[]> {
  const failures: DeleteFailure[] = [];
  for (const target of targets.filter(({ key }) => !isXmlText(key))) {
    const { failure } = await tryToDelete(bucket, target);
    if (failure) failures.push(failure);
  }
  for (const batch of batchesOf(targets.filter(({ key }) => isXmlText(key)))) {
    const objects = batch.map(({ key, versionId, etag }) => ({ Key: key, VersionId: versionId, ETag: etag }));
    const body = toXml("Delete", { Quiet: true, Object: objects });
    const result = await withRetries(() => requestXml({ method: "POST", bucket, query: { delete: "" }, body }));
    for (const error of childrenOf(result, "Error")) {
      failures.push({
        key: textOf(error, "Key"),
        versionId: textOf(error, "VersionId") || undefined,
        code: textOf(error, "Code"),
        message: textOf(error, "Message"),
      });
    }
  }
  return failures;
}

/** Whether the key has got another object since its history was listed. That object may have taken over the ID null. */
export async function isOutdated(bucket: string, history: Version[], signal: AbortSignal): Promise<boolean> {
  const { entries } = await withRetries(() => listVersionsOf(bucket, history[0]?.key ?? "", undefined, signal), signal);
  const idOf = ({ kind, versionId, modifiedMs, size }: Version): string => `${kind} ${versionId} ${modifiedMs} ${size}`;
  const listed = new Set(history.map(idOf));
  return entries.some((entry) => entry.kind === "object" && !listed.has(idOf(entry)));
}

/** What is left of a key. */
interface Remainder {
  history: Version[];
  /** How many of the given versions the history still has. */
  kept: number;
  message: string;
}

/**
 * Deletes all given versions of each key, and never makes an older one current: the newest goes last, and if a lock or
 * a policy keeps an older one, a delete marker stays above it.
 */
export async function deleteHistories(bucket: string, histories: Version[][]): Promise<Remainder[]> {
  const idOf = ({ key, versionId }: Target): string => `${versionId} ${key}`;
  const causes = new Map<string, string>();
  const remove = async (versions: Version[]): Promise<void> => {
    for (const failure of await deleteMany(bucket, versions.map(asListed))) {
      causes.set(idOf(failure), failure.code === "PreconditionFailed" ? OUTDATED : failure.message);
    }
  };
  const isKept = (version: Version): boolean => causes.has(idOf(version));
  await remove(histories.flatMap((history) => history.slice(1)));

  const addedMarkers = new Map<string, Version>();
  const last: Version[] = [];
  for (const [newest, ...older] of histories) {
    if (!newest) continue;
    if (!older.some(isKept)) {
      last.push(newest);
      continue;
    }
    const { key } = newest;
    const needsMarker = newest.kind === "object" && !older.some((each) => causes.get(idOf(each)) === OUTDATED);
    // Without the condition, the marker could replace or hide an object that was written meanwhile.
    const { markerId } = needsMarker ? await tryToDelete(bucket, { key, etag: newest.listedEtag }) : {};
    if (markerId === undefined) {
      causes.set(idOf(newest), "");
      continue;
    }
    addedMarkers.set(key, { ...newest, kind: "marker", versionId: markerId, listedEtag: undefined });
    // With suspended versioning, the marker replaces the version null.
    if (markerId !== newest.versionId) last.push(newest);
  }
  await remove(last);

  return histories.flatMap((history) => {
    const kept = history.filter(isKept);
    const [oldest, marker] = [kept.at(-1), addedMarkers.get(history[0]?.key ?? "")];
    if (!oldest) return [];
    return { history: marker ? [marker, ...kept] : kept, kept: kept.length, message: causes.get(idOf(oldest)) ?? "" };
  });
}
