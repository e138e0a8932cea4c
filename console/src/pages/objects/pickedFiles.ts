// Adds dropped or selected files to the upload queue.
import { useLayoutEffect, useState } from "preact/hooks";
import { uploadQueue } from "./uploadQueue";

/** Opens the browser's file or folder picker. */
export function chooseFiles(bucket: string, prefix: string, isFolder: boolean): void {
  const input = Object.assign(document.createElement("input"), {
    type: "file",
    hidden: true,
    multiple: true,
    webkitdirectory: isFolder,
  });
  input.onchange = () => {
    for (const file of input.files ?? [])
      uploadQueue.add(bucket, prefix + (file.webkitRelativePath || file.name), file);
    input.remove();
  };
  input.oncancel = () => input.remove();
  // Safari sends no events to an input outside the document.
  document.body.append(input);
  input.click();
}

/**
 * Uploads what is dropped anywhere on the page, and returns whether files are being dragged over it. Without a
 * prefix, drops are rejected; the browser's default would be to leave the console and open the file.
 */
export function useFileDrop(bucket: string, prefix: string | undefined): boolean {
  const [isDragging, setDragging] = useState(false);
  useLayoutEffect(() => {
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

// The browser empties `transfer` after the drop event, so all items are taken before the first await.
function uploadDropped(bucket: string, prefix: string, transfer: DataTransfer): void {
  const folders: FileSystemEntry[] = [];
  for (const item of transfer.items) {
    const entry = item.webkitGetAsEntry();
    const file = entry?.isDirectory ? null : item.getAsFile();
    if (file) uploadQueue.add(bucket, prefix + file.name, file);
    else if (entry) folders.push(entry);
  }
  void uploadQueue.scan((signal) => uploadEntries(bucket, prefix, folders, signal));
}

async function uploadEntries(
  bucket: string,
  prefix: string,
  entries: FileSystemEntry[],
  signal: AbortSignal,
): Promise<void> {
  for (const entry of entries) {
    const key = prefix + entry.name;
    try {
      const content = await (entry.isDirectory
        ? readDirectory(entry as FileSystemDirectoryEntry)
        : openFile(entry as FileSystemFileEntry));
      if (signal.aborted) return;
      if (Array.isArray(content)) await uploadEntries(bucket, `${key}/`, content, signal);
      else uploadQueue.add(bucket, key, content);
    } catch (error) {
      uploadQueue.addUnreadable(bucket, key, error);
    }
  }
}

function openFile(entry: FileSystemFileEntry): Promise<File> {
  return new Promise((resolve, reject) => entry.file(resolve, reject));
}

// readEntries returns at most 100 entries per call, and none at the end.
async function readDirectory(directory: FileSystemDirectoryEntry): Promise<FileSystemEntry[]> {
  const reader = directory.createReader();
  const entries: FileSystemEntry[] = [];
  for (;;) {
    const batch = await new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, reject));
    if (batch.length === 0) return entries;
    for (const entry of batch) entries.push(entry);
  }
}
