// Evaluates a lifecycle rule that is not stored yet. The server's dry run covers stored rules only.
import { api } from "../../api/client";
import { can } from "../../api/session";
import type { Version } from "../../s3/listing";
import { request } from "../../s3/request";
import type { LifecycleRule } from "../../s3/settings";
import { isCurrent, isNoncurrent } from "../../s3/survey";
import { conditionsOf } from "./lifecycleRule";

const DAY_MS = 86_400_000;

export interface Calendar {
  nowMs: number;
  dayMs: number;
}

/** The server's time and length of a day. A user who may not read them gets the browser's time and real days. */
export async function fetchCalendar(bucket: string, signal: AbortSignal): Promise<Calendar> {
  const [response, lifecycle] = await Promise.all([
    request({ method: "HEAD", bucket, signal }).catch(() => undefined),
    can("predastore:GetLifecycle") ? api.get("/v1/lifecycle", { signal }).catch(() => undefined) : undefined,
  ]);
  return {
    nowMs: Date.parse(response?.headers.get("date") ?? "") || Date.now(),
    dayMs: lifecycle ? lifecycle.day_seconds * 1000 : DAY_MS,
  };
}

/** As `LifecycleCalendar` in src/metadata/meta/lifecycle.h: real days end at midnight UTC. */
function hasAge(sinceMs: number, days: number, { nowMs, dayMs }: Calendar): boolean {
  const dueMs = sinceMs + days * dayMs;
  return (dayMs === DAY_MS ? Math.ceil(dueMs / DAY_MS) * DAY_MS : dueMs) <= nowMs;
}

/**
 * `versions` is a listing of the rule's prefix. Tags and Object Lock are not in a listing, and are ignored. Neither is
 * the time at which a version became noncurrent: `uncertain` versions are due if an earlier successor was deleted.
 */
export function dueVersions(rule: LifecycleRule, versions: Version[], calendar: Calendar) {
  const { ObjectSizeGreaterThan: above = -1, ObjectSizeLessThan: below = Infinity } = conditionsOf(rule);
  const { Expiration: expiration, NoncurrentVersionExpiration: noncurrent } = rule;
  const due = { current: [] as Version[], noncurrent: [] as Version[], uncertain: [] as Version[] };
  let newerVersions = 0;
  for (const [index, version] of versions.entries()) {
    const successor = versions[index - 1];
    newerVersions = successor?.key === version.key && !successor.isLatest ? newerVersions + 1 : 0;
    if (version.size <= above || version.size >= below) continue;
    if (isCurrent(version) && expiration) {
      const isDue = expiration.Date
        ? Date.parse(expiration.Date) <= calendar.nowMs
        : hasAge(version.modifiedMs, expiration.Days ?? Infinity, calendar);
      if (isDue) due.current.push(version);
    } else if (isNoncurrent(version) && noncurrent && successor) {
      if (newerVersions < (noncurrent.NewerNoncurrentVersions ?? 0)) continue;
      if (hasAge(successor.modifiedMs, noncurrent.NoncurrentDays, calendar)) due.noncurrent.push(version);
      else if (hasAge(version.modifiedMs, noncurrent.NoncurrentDays, calendar)) due.uncertain.push(version);
    }
  }
  return due;
}
