// Deletes objects and folders in batches.
import { toError } from "../lib/hooks";
import { type Cursor, listPage, listVersionsOf } from "./listing";
import { request, requestXml } from "./request";
import type { Selection } from "./survey";
import { childrenOf, isXmlText, textOf, toXml } from "./xml";

const BATCH_KEYS = 1000;

interface Target {
  key: string;
  versionId?: string;
}

export interface DeleteFailure extends Target {
  message: string;
}

export interface BulkDelete {
  bucket: string;
  entries: Selection;
  /** Whether to delete all versions permanently instead of the current objects. */
  allVersions: boolean;
  signal: AbortSignal;
  onBatch(deleted: number, failures: DeleteFailure[]): void;
}

async function* targetsOf({ bucket, entries, allVersions, signal }: BulkDelete): AsyncGenerator<Target> {
  for (const { kind, key } of entries) {
    if (kind !== "folder" && !allVersions) {
      if (kind === "object") yield { key };
      continue;
    }
    let cursor: Cursor | undefined;
    do {
      const page = await (kind === "folder"
        ? listPage({ bucket, prefix: key, hasFolders: false, hasVersions: allVersions }, cursor, signal)
        : listVersionsOf(bucket, key, cursor, signal));
      yield* page.entries;
      cursor = page.next;
    } while (cursor);
  }
}

export async function deleteObject(bucket: string, { key, versionId }: Target): Promise<void> {
  await request({ method: "DELETE", bucket, key, query: { versionId } });
}

async function deleteBatch(bucket: string, targets: Target[]): Promise<DeleteFailure[]> {
  const failures: DeleteFailure[] = [];
  for (const target of targets.filter(({ key }) => !isXmlText(key))) {
    try {
      await deleteObject(bucket, target);
    } catch (error) {
      failures.push({ ...target, message: toError(error).message });
    }
  }
  const objects = targets
    .filter(({ key }) => isXmlText(key))
    .map(({ key, versionId }) => ({ Key: key, VersionId: versionId }));
  if (objects.length === 0) return failures;
  const body = toXml("Delete", { Quiet: true, Object: objects });
  const result = await requestXml({ method: "POST", bucket, query: { delete: "" }, body });
  for (const error of childrenOf(result, "Error")) {
    failures.push({
      key: textOf(error, "Key"),
      versionId: textOf(error, "VersionId"),
      message: textOf(error, "Message"),
    });
  }
  return failures;
}

/** The signal stops the work between batches, so that the reported counts are exact. */
export async function deleteAll(job: BulkDelete): Promise<void> {
  let batch: Target[] = [];
  const flush = async () => {
    job.signal.throwIfAborted();
    const failures = await deleteBatch(job.bucket, batch);
    job.onBatch(batch.length - failures.length, failures);
    batch = [];
  };
  for await (const target of targetsOf(job)) {
    batch.push(target);
    if (batch.length === BATCH_KEYS) await flush();
  }
  if (batch.length > 0) await flush();
}
