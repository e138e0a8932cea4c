// Deletes a selection: its current objects, or all its versions.
import { OUTDATED, batchesOf, deleteHistories, deleteMany, isOutdated } from "../../s3/delete";
import type { Version } from "../../s3/listing";
import type { Selection } from "../../s3/survey";
import { objectsStep, versionsStep } from "./listingSteps";
import type { Step } from "./task";

const LISTING_VALID_MS = 60_000;

function objectStep(bucket: string, keys: string[]): Step {
  return {
    bucket,
    key: keys[0] ?? "",
    count: keys.length,
    async run() {
      // Without the condition, S3 also reports a missing key as deleted.
      const failures = await deleteMany(
        bucket,
        keys.map((key) => ({ key, etag: "*" })),
      );
      const failed = failures
        .filter(({ code }) => code !== "NoSuchKey")
        .map(({ key, message }) => ({ step: objectStep(bucket, [key]), message }));
      return { failed, gone: failures.length - failed.length };
    },
  };
}

/** Before a retry, and after a long wait, each key is listed again. */
function historyStep(bucket: string, histories: Version[][], count: number, validUntilMs = 0): Step {
  return {
    bucket,
    key: histories[0]?.[0]?.key ?? "",
    count,
    async run({ signal }) {
      const isFresh = Date.now() < validUntilMs;
      validUntilMs = 0;
      const outdated = new Set<Version[]>();
      for (const history of isFresh ? [] : histories) {
        if (await isOutdated(bucket, history, signal)) outdated.add(history);
      }
      const unchanged = histories.filter((history) => !outdated.has(history));
      const remainders = [
        ...(await deleteHistories(bucket, unchanged)),
        ...[...outdated].map((history) => ({ history, kept: history.length, message: OUTDATED })),
      ];
      return {
        failed: remainders.map(({ history, kept, message }) => ({
          step: historyStep(bucket, [history], Math.min(kept, count)),
          message,
        })),
      };
    },
  };
}

export function deletionSteps(bucket: string, entries: Selection, allVersions: boolean): Step[] {
  if (allVersions) {
    const stepsOf = (histories: Version[][]) =>
      histories.length > 0
        ? [historyStep(bucket, histories, histories.flat().length, Date.now() + LISTING_VALID_MS)]
        : [];
    return entries.map((entry) => versionsStep(bucket, entry, stepsOf));
  }
  const stepsOf = (objects: Selection) =>
    batchesOf(objects.map(({ key }) => key)).map((keys) => objectStep(bucket, keys));
  return [
    ...stepsOf(entries.filter(({ kind }) => kind === "object")),
    ...entries.filter(({ kind }) => kind === "folder").map(({ key }) => objectsStep(bucket, key, stepsOf)),
  ];
}
