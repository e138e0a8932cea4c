// Adds dropped or selected files to the upload queue.
import { useEffect, useState } from "preact/hooks";
import { uploadQueue } from "./uploadQueue";

/** Opens the browser's file or folder picker. */
export function chooseFiles(bucket: string, prefix: string, isFolder: boolean): void {
  const input = Object.assign(document.createElement("input"), {
    type: "file",
    multiple: true,
    webkitdirectory: isFolder,
  });
  input.onchange = () => uploadSelected(bucket, prefix, input.files ?? []);
  input.click();
}

/**
 * Uploads what is dropped anywhere on the page, and returns whether files are being dragged over it. Without a
 * prefix, drops are rejected; the browser's default would be to leave the console and open the file.
 */
export function useFileDrop(bucket: string, prefix: string | undefined): boolean {
  const [isDragging, setDragging] = useState(false);
  useEffect(() => {
    // Each element that the pointer crosses sends its own enter and leave events.
    let depth = 0;
    const handle = (event: DragEvent): void => {
      const transfer = event.dataTransfer;
      if (!transfer?.types.includes("Files")) return;
      event.preventDefault();
      transfer.dropEffect = prefix === undefined ? "none" : "copy";
      if (prefix === undefined) return;
      depth =
        event.type === "drop"
          ? 0
          : Math.max(0, depth + Number(event.type === "dragenter") - Number(event.type === "dragleave"));
      setDragging(depth > 0);
      if (event.type === "drop") uploadDropped(bucket, prefix, transfer);
    };
    const controller = new AbortController();
    for (const type of ["dragenter", "dragover", "dragleave", "drop"] as const) {
      addEventListener(type, handle, { signal: controller.signal });
    }
    return () => controller.abort();
  }, [bucket, prefix]);
  return isDragging;
}

function uploadSelected(bucket: string, prefix: string, files: Iterable<File>): void {
  uploadQueue.add(
    bucket,
    Array.from(files, (file) => ({ key: prefix + (file.webkitRelativePath || file.name), content: file })),
  );
}

// The browser empties `transfer` after the drop event, so all items are taken before the first await.
function uploadDropped(bucket: string, prefix: string, transfer: DataTransfer): void {
  const entries = [];
  for (const item of transfer.items) {
    const entry = item.webkitGetAsEntry();
    const file = entry?.isDirectory ? null : item.getAsFile();
    if (file) uploadSelected(bucket, prefix, [file]);
    else if (entry) entries.push(entry);
  }
  void uploadEntries(bucket, prefix, entries);
}

async function uploadEntries(bucket: string, prefix: string, entries: FileSystemEntry[]): Promise<void> {
  for (const entry of entries) {
    const key = prefix + entry.name;
    try {
      if (entry.isDirectory) {
        await uploadDirectory(bucket, `${key}/`, entry as FileSystemDirectoryEntry);
      } else {
        const content = await new Promise<File>((resolve, reject) => {
          (entry as FileSystemFileEntry).file(resolve, reject);
        });
        uploadQueue.add(bucket, [{ key, content }]);
      }
    } catch (error) {
      uploadQueue.addUnreadable(bucket, key, error);
    }
  }
}

// readEntries returns at most 100 entries per call, and none at the end.
async function uploadDirectory(bucket: string, prefix: string, directory: FileSystemDirectoryEntry): Promise<void> {
  const reader = directory.createReader();
  const entries: FileSystemEntry[] = [];
  for (;;) {
    const batch = await new Promise<FileSystemEntry[]>((resolve, reject) => {
      reader.readEntries(resolve, reject);
    });
    if (batch.length === 0) break;
    entries.push(...batch);
  }
  await uploadEntries(bucket, prefix, entries);
}
