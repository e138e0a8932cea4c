import type { Schema } from "../../api/client";
import { Badge, type IconName, Name, PercentProgress, type Tone } from "../../components";
import { formatDuration, formatRate } from "../../lib/format";

export type ImportList = Schema<"ImportList">;
export type BucketImport = Schema<"BucketImport">;

export interface ImportProps {
  list: ImportList;
  item: BucketImport;
}

const PHASES: Record<BucketImport["phase"], { label: string; tone: Tone; icon: IconName }> = {
  copying: { label: "Copying", tone: "info", icon: "refresh" },
  "catching-up": { label: "Catching up", tone: "info", icon: "refresh" },
  "last-pass": { label: "Last pass", tone: "info", icon: "refresh" },
  comparing: { label: "Comparing", tone: "info", icon: "search" },
  finished: { label: "Finished", tone: "success", icon: "success" },
  cancelled: { label: "Cancelled", tone: "neutral", icon: "minus" },
};

export function PhaseBadge({ item }: { item: BucketImport }) {
  const { label, ...look } = PHASES[item.phase];
  return <Badge {...look}>{label}</Badge>;
}

export function Source({ item }: { item: BucketImport }) {
  return <Name value={`${item.endpoint}/${item.source_bucket}`} />;
}

/** Versions that the last complete pass, or so far the current one, did not import. */
export function problemCounts({ pass, last_pass: last }: BucketImport) {
  return { skipped: Math.max(pass.skipped, last?.skipped ?? 0), failed: Math.max(pass.failed, last?.failed ?? 0) };
}

export function PassProgress({ list, item }: ImportProps) {
  // Catch-up passes repeat every few seconds, and a bar that restarted with each would look like lost progress.
  const percent = item.phase === "catching-up" ? 100 : item.percent;
  const isStalled = list.state !== "running" || item.error !== "" || problemCounts(item).failed > 0;
  return <PercentProgress label={`Import of ${item.bucket}`} percent={percent} tone={isStalled ? "warning" : "info"} />;
}

export function rateOf({ list, item }: ImportProps): string {
  return item.active && list.state === "running" ? formatRate(item.bytes_per_second) : "–";
}

/** Both times are the cluster's, so the browser's clock does not matter. */
export function lastPassAge({ list, item }: ImportProps): string {
  return item.last_pass ? `${formatDuration((list.time_ms - item.last_pass_started_ms) / 1000)} ago` : "None yet";
}
