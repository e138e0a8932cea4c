// Requests for one object or version.
import { type S3Request, hasStatus, request, requestXml, s3Url } from "./request";
import type { Tag } from "./settings";
import { childrenOf, textOf, toXml } from "./xml";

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
  metadata: [name: string, value: string][];
}

const COPY_BYTES_MAX = 5 * 2 ** 30;
const COPY_PART_BYTES = 2 ** 30;
const METADATA_PREFIX = "x-amz-meta-";
const ENCRYPTION_HEADER = "x-amz-server-side-encryption";
// The console moves headers that a browser would act on to this prefix.
const MOVED_PREFIX = "x-predastore-";

function target({ bucket, key, versionId }: ObjectId, query?: S3Request["query"]): S3Request {
  return { bucket, key, query: { ...query, versionId } };
}

export function downloadUrl(id: ObjectId): string {
  return s3Url(target(id));
}

// S3 returns metadata beyond ASCII as the encoded words of RFC 2047.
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
    return value.replace(/=\?UTF-8\?([BQ])\?([^?]*)\?=(?:\s+(?==\?))?/gi, decode);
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
  const tagging = await requestXml(target(id, { tagging: "" }));
  return childrenOf(tagging, "TagSet")
    .flatMap((set) => childrenOf(set, "Tag"))
    .map((tag) => ({ Key: textOf(tag, "Key"), Value: textOf(tag, "Value") }));
}

export async function putTags(id: ObjectId, tags: Tag[]): Promise<void> {
  await request({ ...target(id, { tagging: "" }), method: "PUT", body: toXml("Tagging", { TagSet: { Tag: tags } }) });
}

/** Copies a version over its key, with its metadata, tags, storage class and encryption. */
export async function restoreVersion(id: Required<ObjectId>, size: number, storageClass: string): Promise<void> {
  const source = { "x-amz-copy-source": `${id.bucket}/${encodeURIComponent(id.key)}?versionId=${id.versionId}` };
  const destination = { bucket: id.bucket, key: id.key };
  const { headers: stored } = await request({ ...target(id), method: "HEAD" });
  // No copy inherits the encryption of its source.
  const encryption = Object.fromEntries([...stored].filter(([name]) => name.startsWith(ENCRYPTION_HEADER)));
  if (size <= COPY_BYTES_MAX) {
    const headers = { ...source, ...encryption, "x-amz-storage-class": storageClass };
    await requestXml({ ...destination, method: "PUT", headers });
    return;
  }
  const headers = { ...(await headersForCopy(id, stored)), ...encryption };
  const uploadId = textOf(
    await requestXml({ ...destination, method: "POST", query: { uploads: "" }, headers }),
    "UploadId",
  );
  try {
    const parts = [];
    const partBytes = Math.max(COPY_PART_BYTES, Math.ceil(size / 10_000));
    for (let start = 0; start < size; start += partBytes) {
      const number: number = parts.length + 1;
      const range = `bytes=${start}-${Math.min(start + partBytes, size) - 1}`;
      const copied = await requestXml({
        ...destination,
        method: "PUT",
        query: { uploadId, partNumber: String(number) },
        headers: { ...source, "x-amz-copy-source-range": range },
      });
      parts.push({ PartNumber: number, ETag: textOf(copied, "ETag") });
    }
    const body = toXml("CompleteMultipartUpload", { Part: parts });
    await requestXml({ ...destination, method: "POST", query: { uploadId }, body, omitChecksum: true });
  } catch (error) {
    await request({ ...destination, method: "DELETE", query: { uploadId } }).catch(() => undefined);
    throw error;
  }
}

// A multipart copy inherits nothing from its source.
async function headersForCopy(id: ObjectId, headers: Headers): Promise<Record<string, string>> {
  const kept =
    /^(x-predastore-c|x-amz-meta-|(content-language|expires|x-amz-storage-class|x-amz-website-redirect-location)$)/;
  const copied = [...headers]
    .filter(([name]) => kept.test(name))
    .map(([name, value]) => [name.replace(/^x-predastore-/, ""), value]);
  if (headers.has("x-amz-tagging-count")) {
    const tags = (await getTags(id)).map((tag) => `${encodeURIComponent(tag.Key)}=${encodeURIComponent(tag.Value)}`);
    copied.push(["x-amz-tagging", tags.join("&")]);
  }
  return Object.fromEntries(copied) as Record<string, string>;
}
