// Requests for one object or version.
import { currentUser } from "../api/session";
import { type S3Request, hasStatus, request, requestXml, s3Url } from "./request";
import { type Tag, tagsOf } from "./settings";
import { toXml } from "./xml";

export interface ObjectId {
  bucket: string;
  key: string;
  versionId?: string;
}

export interface ObjectInfo {
  size: number;
  modifiedMs: number;
  etag: string;
  storageClass: string;
  contentType: string;
  contentEncoding?: string;
  /** The value of the S3 header: `AES256` or `aws:kms`. */
  encryption?: string;
  masterKey?: string;
  versionId?: string;
  retention?: { mode: string; untilMs: number };
  hasLegalHold: boolean;
  /** When a lifecycle rule expires the object. */
  expiresMs?: number;
  /** The value of the S3 header, such as `PENDING`. */
  replication?: string;
  metadata: [name: string, value: string][];
}

const METADATA_PREFIX = "x-amz-meta-";
export const ENCRYPTION_HEADER = "x-amz-server-side-encryption";
// The console moves headers that a browser would act on to this prefix.
const MOVED_PREFIX = "x-predastore-";

function target({ bucket, key, versionId }: ObjectId, query?: S3Request["query"]): S3Request {
  return { bucket, key, query: { ...query, versionId } };
}

export function downloadUrl(id: ObjectId): string {
  return s3Url(target(id));
}

/** The unsigned URL at the S3 endpoint. */
export function publicUrl({ bucket, key }: ObjectId): string {
  const segments = key.split("/").map(encodeURIComponent);
  // Clients would resolve `a/../b` to another key.
  const path = segments.join(segments.some((segment) => /^\.\.?$/.test(segment)) ? "%2F" : "/");
  return `${currentUser().s3_url}/${bucket}/${path}`;
}

// S3 returns metadata beyond ASCII as the encoded words of RFC 2047, or under the MinIO profile as UTF-8 bytes.
function decodeWords(value: string): string {
  const decode = (_: string, encoding: string, text: string) => {
    const bytes =
      encoding.toUpperCase() === "B"
        ? atob(text)
        : text
            .replaceAll("_", " ")
            .replace(/=([0-9a-f]{2})/gi, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)));
    return new TextDecoder().decode(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0)));
  };
  try {
    const text = new TextDecoder("utf-8", { fatal: true }).decode(Uint8Array.from(value, (byte) => byte.charCodeAt(0)));
    return text.replace(/=\?UTF-8\?([BQ])\?([^?]*)\?=(?:\s+(?==\?))?/gi, decode);
  } catch {
    return value;
  }
}

export async function headObject(id: ObjectId, signal?: AbortSignal): Promise<ObjectInfo> {
  const { headers } = await request({ ...target(id), method: "HEAD", signal });
  const get = (name: string) => headers.get(name) ?? undefined;
  const mode = get("x-amz-object-lock-mode");
  const expiry = /expiry-date="([^"]+)"/.exec(get("x-amz-expiration") ?? "")?.[1];
  return {
    size: Number(get("content-length")),
    modifiedMs: Date.parse(get("last-modified") ?? ""),
    etag: get("etag") ?? "",
    storageClass: get("x-amz-storage-class") ?? "STANDARD",
    contentType: get(`${MOVED_PREFIX}content-type`) ?? "",
    contentEncoding: get(`${MOVED_PREFIX}content-encoding`),
    encryption: get(ENCRYPTION_HEADER),
    masterKey: get(`${ENCRYPTION_HEADER}-aws-kms-key-id`)?.replace(/^arn:.*?:key\//, ""),
    versionId: get("x-amz-version-id"),
    retention: mode ? { mode, untilMs: Date.parse(get("x-amz-object-lock-retain-until-date") ?? "") } : undefined,
    hasLegalHold: get("x-amz-object-lock-legal-hold") === "ON",
    expiresMs: expiry ? Date.parse(expiry) : undefined,
    replication: get("x-amz-replication-status"),
    metadata: [...headers]
      .filter(([name]) => name.startsWith(METADATA_PREFIX))
      .map(([name, value]) => [name.slice(METADATA_PREFIX.length), decodeWords(value)]),
  };
}

/** The first `count` bytes of an object that is not empty. */
export async function readStart(id: ObjectId, count: number, signal?: AbortSignal): Promise<Uint8Array<ArrayBuffer>> {
  const response = await request({ ...target(id), headers: { Range: `bytes=0-${count - 1}` }, signal });
  return new Uint8Array(await response.arrayBuffer());
}

/** Stores the empty object that represents a folder, unless its key exists. */
export async function createFolder(bucket: string, prefix: string): Promise<void> {
  await request({ method: "PUT", bucket, key: prefix, headers: { "If-None-Match": "*" }, body: "" }).catch((error) => {
    if (!hasStatus(error, 412)) throw error;
  });
}

export async function getTags(id: ObjectId): Promise<Tag[]> {
  return tagsOf(await requestXml(target(id, { tagging: "" })));
}

export async function putTags(id: ObjectId, tags: Tag[]): Promise<void> {
  await request({ ...target(id, { tagging: "" }), method: "PUT", body: toXml("Tagging", { TagSet: { Tag: tags } }) });
}

/** Without members, it removes the retention. */
export interface Retention {
  Mode?: string;
  RetainUntilDate?: string;
}

export async function putRetention(id: ObjectId, retention: Retention, bypassesGovernance: boolean): Promise<void> {
  const headers = bypassesGovernance ? { "x-amz-bypass-governance-retention": "true" } : undefined;
  await request({ ...target(id, { retention: "" }), method: "PUT", headers, body: toXml("Retention", retention) });
}

export async function putLegalHold(id: ObjectId, status: "ON" | "OFF"): Promise<void> {
  await request({ ...target(id, { "legal-hold": "" }), method: "PUT", body: toXml("LegalHold", { Status: status }) });
}
