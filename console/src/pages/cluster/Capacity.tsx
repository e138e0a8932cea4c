import { missingNodes, type Status } from "../../api/status";
import { Card, Command, Facts } from "../../components";
import { formatBytes } from "../../lib/format";
import { percentOf } from "./status";

type Space = Status["capacity"];

/** Equal nodes also strand a little space, which needs no action. */
const isMuchStranded = (space: Space): boolean => (space.stranded_bytes ?? 0) > space.usable_bytes / 20;

/** Reaches 100 when writes stop, even if stranded space is still free. */
export function percentFull({
  usable_bytes: usable,
  usable_free_bytes: free,
  writable_bytes: writable = free,
}: Space): number {
  const used = Math.max(usable - free, 0);
  return writable === 0 && usable > 0 ? 100 : percentOf(used, used + writable);
}

export function spaceNote(space: Space): string {
  return [
    space.limiting_node && `Limited by node ${space.limiting_node}`,
    isMuchStranded(space) && `${formatBytes(space.stranded_bytes ?? 0)} stranded`,
  ]
    .filter(Boolean)
    .join(" · ");
}

export function Capacity({ status }: { status: Status }) {
  const { capacity, pools, nodes, rs } = status;
  const missing = missingNodes(status);
  const { writable_bytes: writable, limiting_node: limiting, balancing_gain_bytes: gain } = capacity;
  if (writable === undefined) return null;
  const spaces = pools?.map((pool) => pool.capacity) ?? [capacity];
  const pinned = [...new Set(spaces.filter(isMuchStranded).flatMap((space) => space.pinned_nodes ?? []))];
  return (
    <Card
      title="Capacity"
      description="Stranded space is still free when writes stop, because other nodes or drives are full. Reclaimable space counts as writable."
    >
      <Facts
        items={[
          ["Writable", `${formatBytes(writable)} ${pools ? "in all pools in use" : `with ${rs}`}`],
          limiting !== undefined && nodes.length > 1 && ["Limiting node", limiting],
          ["Stranded", formatBytes(capacity.stranded_bytes ?? 0)],
          ["Reclaimable", formatBytes(capacity.reclaimable_bytes ?? 0)],
          missing.length > 0 && ["Not counted (down)", missing.join(", ")],
          pinned.length > 0 && ["Fixed weights", pinned.join(", ")],
        ]}
      />
      {gain !== undefined && (
        <Command
          title={`Balancing would add about ${formatBytes(gain)}. It moves data in the background.`}
          words={["predastore", "cluster", "set", "--balancing", "on"]}
        />
      )}
    </Card>
  );
}
