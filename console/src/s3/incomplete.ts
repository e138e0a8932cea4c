// Multipart uploads that were neither completed nor aborted.
import type { Cursor } from "./listing";
import { request, requestXml } from "./request";
import { childrenOf, textOf } from "./xml";

export interface IncompleteUpload {
  key: string;
  id: string;
  startedMs: number;
}

export async function listUploads(bucket: string, cursor?: Cursor, signal?: AbortSignal) {
  const query = { uploads: "", "encoding-type": "url", "max-uploads": "100", ...cursor };
  const result = await requestXml({ bucket, query, signal });
  const rows: IncompleteUpload[] = childrenOf(result, "Upload").map((upload) => ({
    key: decodeURIComponent(textOf(upload, "Key")),
    id: textOf(upload, "UploadId"),
    startedMs: Date.parse(textOf(upload, "Initiated")),
  }));
  const last = textOf(result, "IsTruncated") === "true" ? rows.at(-1) : undefined;
  return { rows, next: last && { "key-marker": last.key, "upload-id-marker": last.id } };
}

export async function abortUpload(bucket: string, { key, id }: IncompleteUpload): Promise<void> {
  await request({ method: "DELETE", bucket, key, query: { uploadId: id } });
}
