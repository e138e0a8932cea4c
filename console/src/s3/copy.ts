// Copies and renames objects on the server.
import { ApiError } from "../api/http";
import { toError } from "../lib/hooks";
import { ENCRYPTION_HEADER, type ObjectId, getTags } from "./object";
import { hasStatus, request, requestXml } from "./request";
import { isNullVersion, survey } from "./survey";
import { textOf, toXml } from "./xml";

const COPY_BYTES_MAX = 5 * 2 ** 30;
const COPY_PART_BYTES = 2 ** 30;
const IF_ABSENT = { "If-None-Match": "*" };

type Destination = Omit<ObjectId, "versionId">;
type HeaderMap = Record<string, string>;

export interface CopyOptions {
  /** Without this, the copy fails instead of replacing an object or a version. */
  overwrite?: boolean;
  /** Stops a multipart copy before its next request. */
  signal?: AbortSignal;
  onProgress?: (percent: number) => void;
}

function keyExists(): ApiError {
  return new ApiError("An object with this key already exists. Choose another key, or delete that object first.", 412);
}

/** `If-None-Match` does not protect a version null behind a delete marker. */
async function rejectOccupied({ bucket, key }: Destination): Promise<void> {
  const { versioning, found, hasAllVersions, isComplete } = await survey(bucket, [{ kind: "object", key }]);
  if (found?.some(({ kind, isLatest }) => kind === "object" && isLatest)) throw keyExists();
  if (versioning === "off" || versioning === "enabled") return;
  if (found?.some(isNullVersion)) {
    throw new Error(
      "A deleted object with this key has a version null, which the copy would destroy. Choose another key.",
    );
  }
  if (hasAllVersions && isComplete) return;
  throw new Error(
    `Nothing was copied, because bucket ${bucket} could not be checked for versions of this key. ` +
      "Check that the bucket exists, and that you have the permission s3:ListBucketVersions.",
  );
}

/** Copies an object with its metadata, tags, storage class and encryption. Returns the ETag of the source. */
export async function copyObject(from: ObjectId, to: Destination, options: CopyOptions = {}): Promise<string> {
  const { bucket, key, versionId } = from;
  const { headers: stored } = await request({ method: "HEAD", bucket, key, query: { versionId } });
  if (!options.overwrite) await rejectOccupied(to);
  const etag = stored.get("etag") ?? "";
  const source = {
    "x-amz-copy-source": `${bucket}/${encodeURIComponent(key)}${versionId ? `?versionId=${versionId}` : ""}`,
    // All parts must come from the same object.
    "x-amz-copy-source-if-match": etag,
  };
  // No copy inherits the encryption or the storage class of its source.
  const kept = Object.fromEntries([...stored].filter(([name]) => name.startsWith(ENCRYPTION_HEADER)));
  kept["x-amz-storage-class"] = stored.get("x-amz-storage-class") ?? "STANDARD";
  const condition = options.overwrite ? {} : IF_ABSENT;
  const size = Number(stored.get("content-length"));
  try {
    options.signal?.throwIfAborted();
    if (size <= COPY_BYTES_MAX) {
      await requestXml({ ...to, method: "PUT", headers: { ...source, ...kept, ...condition } });
    } else {
      const headers = { ...(await inheritedHeaders(from, stored)), ...kept };
      await copyInParts(to, size, { create: headers, part: source, complete: condition }, options);
    }
  } catch (error) {
    if (!hasStatus(error, 412)) throw error;
    throw new Error("The destination exists, or the source changed during the copy. Nothing was copied.");
  }
  return etag;
}

async function copyInParts(
  to: Destination,
  size: number,
  headers: Record<"create" | "part" | "complete", HeaderMap>,
  { signal, onProgress }: CopyOptions,
): Promise<void> {
  const created = await requestXml({ ...to, method: "POST", query: { uploads: "" }, headers: headers.create });
  const uploadId = textOf(created, "UploadId");
  try {
    const parts = [];
    const partBytes = Math.max(COPY_PART_BYTES, Math.ceil(size / 10_000));
    for (let start = 0; start < size; start += partBytes) {
      onProgress?.((100 * start) / size);
      const number: number = parts.length + 1;
      const range = `bytes=${start}-${Math.min(start + partBytes, size) - 1}`;
      const copied = await requestXml({
        ...to,
        method: "PUT",
        query: { uploadId, partNumber: String(number) },
        headers: { ...headers.part, "x-amz-copy-source-range": range },
      });
      parts.push({ PartNumber: number, ETag: textOf(copied, "ETag") });
      signal?.throwIfAborted();
    }
    const body = toXml("CompleteMultipartUpload", { Part: parts });
    await requestXml({
      ...to,
      method: "POST",
      query: { uploadId },
      headers: headers.complete,
      body,
      omitChecksum: true,
    });
  } catch (error) {
    await request({ ...to, method: "DELETE", query: { uploadId } }).catch(() => undefined);
    throw error;
  }
}

// A multipart copy inherits nothing from its source.
async function inheritedHeaders(id: ObjectId, headers: Headers): Promise<HeaderMap> {
  const kept = /^(x-predastore-c|x-amz-meta-|(content-language|expires|x-amz-website-redirect-location)$)/;
  const copied = [...headers]
    .filter(([name]) => kept.test(name))
    .map(([name, value]) => [name.replace(/^x-predastore-/, ""), value]);
  if (headers.has("x-amz-tagging-count")) {
    const tags = (await getTags(id)).map((tag) => `${encodeURIComponent(tag.Key)}=${encodeURIComponent(tag.Value)}`);
    copied.push(["x-amz-tagging", tags.join("&")]);
  }
  return Object.fromEntries(copied) as HeaderMap;
}

/** Atomic, and never overwrites. Only a bucket that was never versioned supports it. */
export async function renameObject({ bucket, key }: Destination, newKey: string): Promise<void> {
  const headers = { "x-amz-rename-source": `/${encodeURIComponent(key)}`, ...IF_ABSENT };
  await request({ method: "PUT", bucket, key: newKey, query: { renameObject: "" }, headers }).catch((error) => {
    throw hasStatus(error, 412) ? keyExists() : error;
  });
}

/** Deletes the source only after the copy is stored, and only if the source is still the object that was copied. */
export async function copyAndDelete(from: Destination, newKey: string, options: CopyOptions): Promise<void> {
  const etag = await copyObject(from, { bucket: from.bucket, key: newKey }, options);
  try {
    await request({ ...from, method: "DELETE", headers: { "If-Match": etag } });
  } catch (error) {
    const cause = hasStatus(error, 412, 404) ? "Another client changed it during the copy." : toError(error).message;
    throw new Error(`Copied the object to its new key, but failed to delete the original. ${cause}`);
  }
}
