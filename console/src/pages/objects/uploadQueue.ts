// The uploads of this tab. They continue while the user visits other pages of the console.
import { toError } from "../../lib/hooks";
import { Store } from "../../lib/store";
import { hasStatus } from "../../s3/request";
import { UPLOAD_CONNECTIONS, Upload } from "../../s3/upload";

/** `exists`: the key is taken, and the upload waits for consent to overwrite. */
export type UploadState = "waiting" | "uploading" | "exists" | "failed" | "unreadable" | "done" | "cancelled";

export interface UploadItem {
  readonly id: number;
  readonly upload: Upload;
  state: UploadState;
  overwrite: boolean;
  error?: string;
  controller?: AbortController;
}

// Thousands of files change state each second, so listeners are notified at this interval.
const NOTIFY_MS = 200;

function describe(error: unknown): string {
  if (error instanceof DOMException && /^Not(Found|Readable)Error$/.test(error.name)) {
    return "Failed to read the file. It may have been changed or moved; select it again.";
  }
  return toError(error).message;
}

// Failing to abort leaves only parts behind, which a lifecycle rule can remove.
function discard(item: UploadItem): void {
  item.upload.discard().catch(() => undefined);
}

class UploadQueue {
  items: UploadItem[] = [];
  /** Changes whenever the items do. */
  readonly revision = new Store(0);
  /** Counts finished uploads, so that a listing can tell that it is out of date. */
  completed = 0;
  private waiting: UploadItem[] = [];
  private readonly scans = new Set<AbortController>();
  private running = 0;
  private nextId = 0;
  private isNotifying = false;

  get isBusy(): boolean {
    return this.running > 0 || this.scans.size > 0;
  }

  add(bucket: string, key: string, content: Blob): void {
    const item: UploadItem = {
      id: this.nextId++,
      upload: new Upload(bucket, key, content),
      state: "waiting",
      overwrite: false,
    };
    this.items.push(item);
    this.waiting.push(item);
    this.dispatch();
  }

  /** Records a dropped file or folder that the browser could not open. */
  addUnreadable(bucket: string, key: string, error: unknown): void {
    const upload = new Upload(bucket, key, new Blob());
    this.items.push({ id: this.nextId++, upload, state: "unreadable", overwrite: false, error: describe(error) });
    this.notify();
  }

  /** Runs the scan of a dropped folder. The queue is busy until it ends, and `cancelAll` stops it. */
  async scan(addFiles: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const controller = new AbortController();
    this.scans.add(controller);
    await addFiles(controller.signal);
    this.scans.delete(controller);
    this.notify();
  }

  /** Restarts failed uploads. For a key that exists, this is the consent to overwrite. */
  retry(items: UploadItem[]): void {
    for (const item of items) {
      if (item.state !== "failed" && item.state !== "exists") continue;
      item.overwrite ||= item.state === "exists";
      item.state = "waiting";
      item.error = undefined;
      this.waiting.push(item);
    }
    this.dispatch();
  }

  cancel(items: UploadItem[]): void {
    for (const item of items) {
      if (item.state === "uploading") {
        item.controller?.abort();
      } else if (item.state !== "done") {
        item.state = "cancelled";
        discard(item);
      }
    }
    this.waiting = this.waiting.filter((item) => item.state === "waiting");
    this.notify();
  }

  cancelAll(): void {
    for (const scan of this.scans) scan.abort();
    this.cancel(this.items.filter(({ state }) => state === "uploading" || state === "waiting"));
  }

  /** Cancels all unfinished uploads and empties the list. */
  clear(): void {
    this.cancelAll();
    for (const item of this.items) discard(item);
    this.items = [];
    this.notify();
  }

  private dispatch(): void {
    while (this.running < UPLOAD_CONNECTIONS) {
      const item = this.waiting.shift();
      if (!item) break;
      void this.run(item);
    }
    this.notify();
  }

  private async run(item: UploadItem): Promise<void> {
    this.running++;
    item.state = "uploading";
    const { signal } = (item.controller = new AbortController());
    try {
      await item.upload.run({ overwrite: item.overwrite, signal, onProgress: this.notify });
      item.state = "done";
      this.completed++;
    } catch (error) {
      if (signal.aborted) {
        item.state = "cancelled";
        discard(item);
      } else if (hasStatus(error, 412)) {
        item.state = "exists";
      } else {
        item.state = "failed";
        item.error = describe(error);
      }
    }
    this.running--;
    this.dispatch();
  }

  private readonly notify = (): void => {
    if (this.isNotifying) return;
    this.isNotifying = true;
    setTimeout(() => {
      this.isNotifying = false;
      this.revision.set(this.revision.get() + 1);
    }, NOTIFY_MS);
  };
}

export const uploadQueue = new UploadQueue();
