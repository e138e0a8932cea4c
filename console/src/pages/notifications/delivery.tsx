// The columns that show the delivery state of a target, or of one bucket's events for it.
import "./notifications.css";
import type { Schema } from "../../api/client";
import { Badge, type Column, Message, Name, StateBadge } from "../../components";
import { Timestamp } from "../../components/Timestamp";
import { formatCount, formatDuration } from "../../lib/format";

export type Subscription = Schema<"TargetList">["subscriptions"][number];
type Delivery = Schema<"DeliveryState"> & Partial<Subscription> & { repeatsError?: boolean };

/** A target that is merely too slow reports no error. */
const DELAYED_MS = 60_000;

export const DELIVERY_COLUMNS: Column<Delivery>[] = [
  { header: "State", cell: (row) => <State row={row} /> },
  { header: "Backlog", kind: "number", cell: (row) => formatCount(row.pending) },
  {
    header: "Oldest event",
    kind: "number",
    cell: (row) => (row.pending > 0 ? formatDuration(row.oldest_age_ms / 1000) : "–"),
  },
  { header: "Delivered", kind: "number", cell: (row) => formatCount(row.delivered) },
  { header: "Gaps", cell: (row) => <Gaps row={row} /> },
];

export const SUBSCRIPTION_COLUMNS: Column<Subscription>[] = [
  {
    header: "Target",
    cell: (row) => (
      <>
        <Name value={row.target} />
        {!row.has_rules && <p class="hint">{row.bucket_deleted ? "Bucket deleted" : "Rules deleted"}</p>}
      </>
    ),
  },
  ...DELIVERY_COLUMNS,
];

function Health({ row }: { row: Delivery }) {
  if (row.last_error)
    return (
      <Badge tone="danger" icon="error">
        Failing
      </Badge>
    );
  if (row.oldest_age_ms > DELAYED_MS)
    return (
      <Badge tone="warning" icon="warning">
        Delayed
      </Badge>
    );
  // Until its first delivery, nothing is known about a target.
  if (row.delivered === 0) return <Badge>{row.pending > 0 ? "Sending" : "Idle"}</Badge>;
  return <StateBadge state="ok" />;
}

function State({ row }: { row: Delivery }) {
  return (
    <div class="delivery-state">
      <div class="row">
        <Health row={row} />
        {row.full && <Badge tone="danger">Backlog full</Badge>}
      </div>
      {row.last_error && !row.repeatsError && (
        <p class="hint">
          <Message text={row.last_error} />
        </p>
      )}
      {row.failing_since_ms !== undefined && !row.repeatsError && (
        <p class="hint">
          Since <Timestamp ms={row.failing_since_ms} />
        </p>
      )}
      {row.full && (
        <p class="hint">
          {row.refuses_when_full ? "Writes that cause events are rejected." : "New events replace the oldest ones."}
        </p>
      )}
    </div>
  );
}

function Gaps({ row }: { row: Delivery }) {
  if (row.lost + row.rejected === 0) return <span class="muted">None</span>;
  return (
    <div class="delivery-state">
      <div class="row">
        {row.lost > 0 && <Badge tone="danger">{formatCount(row.lost)} lost</Badge>}
        {row.rejected > 0 && <Badge tone="warning">{formatCount(row.rejected)} rejected</Badge>}
      </div>
      {row.last_gap_ms !== undefined && (
        <p class="hint">
          Last: <Timestamp ms={row.last_gap_ms} />
        </p>
      )}
    </div>
  );
}
