// The browser streams downloads to disk and reports their failures; the page never holds the bytes.
import { toastError } from "../../components";
import { queryString } from "../../lib/router";
import type { Entry } from "../../s3/listing";
import { type ObjectId, downloadUrl } from "../../s3/object";
import { folderOf } from "./location";

// nginx accepts a request line of 8 KiB by default.
const URL_LENGTH_MAX = 7500;

function save(url: string): void {
  Object.assign(document.createElement("a"), { href: url, download: "" }).click();
}

export function downloadObject(id: ObjectId): void {
  save(downloadUrl(id));
}

export function downloadPrefix(bucket: string, prefix: string): void {
  save(`zip${queryString({ bucket, prefix })}`);
}

/** One object is saved as it is, anything else as a ZIP file. */
export function downloadEntries(bucket: string, prefix: string, entries: Entry[], isEverything: boolean): void {
  const [only] = entries.length === 1 ? entries : [];
  if (only?.kind === "object") return downloadObject({ bucket, key: only.key });
  if (only || isEverything) return downloadPrefix(bucket, only?.key ?? prefix);
  const names = entries.map(({ kind, key }) => `&${kind === "folder" ? "folder" : "key"}=${encodeURIComponent(key)}`);
  const url = `zip${queryString({ bucket, prefix: folderOf(prefix) })}${names.join("")}`;
  if (url.length <= URL_LENGTH_MAX) save(url);
  else toastError("The selection has too many names for one ZIP file. Select fewer objects, or download the folder.");
}
