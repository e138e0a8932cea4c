import type { Schema } from "../../api/client";
import { Badge, PercentProgress, type Tone, TONE_ICONS } from "../../components";
import { Timestamp } from "../../components/Timestamp";
import { capitalize, formatBytes, formatDuration, plural } from "../../lib/format";

export type Standby = Schema<"StandbyStatus">;
export type StandbyBucket = Schema<"StandbyBucket">;

export interface BucketProps {
  standby: Standby;
  item: StandbyBucket;
}

/** A link that is merely too slow reports no error. `predastore status` reports it after the same time. */
const DELAYED_MS = 10 * 60_000;

export const isRunning = ({ state }: Standby): boolean => ["copying", "following", "failing"].includes(state);
export const hasEnded = ({ state }: Standby): boolean => state === "promoted" || state === "stopped";
export const isFailing = ({ error, failed }: Standby | StandbyBucket): boolean => error !== "" || failed > 0;

/** Both times are the cluster's, so the browser's clock does not matter. */
function lagMs(standby: Standby, { complete_until_ms: until }: Standby | StandbyBucket): number {
  return until === undefined ? 0 : standby.time_ms - until;
}

function lookOf(standby: Standby, item?: StandbyBucket): [label: string, tone: Tone] {
  if (item?.phase === "deleted") return ["Deleted at source", "warning"];
  if (!isRunning(standby)) return [capitalize(standby.state), hasEnded(standby) ? "neutral" : "warning"];
  if (standby.error || (item ? [item] : standby.buckets).some(isFailing)) return ["Failing", "danger"];
  const phase = item?.phase ?? standby.state;
  if (phase === "copying") return ["First copy", "info"];
  if (lagMs(standby, item ?? standby) > DELAYED_MS) return ["Delayed", "warning"];
  return phase === "listing" && standby.feed ? ["Comparing listings", "info"] : ["Following", "success"];
}

/** Without `item`, this and the next component describe the whole standby. */
export function StandbyBadge({ standby, item }: { standby: Standby; item?: StandbyBucket }) {
  const [label, tone] = lookOf(standby, item);
  return (
    <Badge tone={tone} icon={tone === "info" ? "refresh" : TONE_ICONS[tone]}>
      {label}
    </Badge>
  );
}

export function CompleteUntil({ standby, item }: { standby: Standby; item?: StandbyBucket }) {
  const { complete_until_ms: until, skipped } = item ?? standby;
  if (until === undefined) return <>No complete copy</>;
  return (
    <>
      <Timestamp ms={until} hasSeconds />
      {!hasEnded(standby) && <p class="hint">{formatDuration(lagMs(standby, item ?? standby) / 1000)} ago</p>}
      {skipped > 0 && <p class="hint">Except {plural(skipped, "skipped version")}</p>}
    </>
  );
}

/** Without a feed, passes repeat, and a bar that restarted with each would look like lost progress. */
export function PassProgress({ standby, item }: BucketProps) {
  const hasPass = item.phase === "copying" || (item.phase === "listing" && standby.feed);
  if (!hasPass || hasEnded(standby)) return null;
  return <PercentProgress label={`Copy of ${item.bucket}`} percent={item.percent} tone={lookOf(standby, item)[1]} />;
}

export function formatVersions(versions: number, bytes: number): string {
  return versions > 0 ? `${plural(versions, "version")} (${formatBytes(bytes)})` : "None";
}
