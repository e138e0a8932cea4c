import { formatClock, formatTime } from "../lib/format";

const WITH_ZONE = new Intl.DateTimeFormat("en-US", { dateStyle: "medium", timeStyle: "long", hourCycle: "h23" });

/** A local time, with its time zone in a tooltip. */
export function Timestamp({ ms, hasSeconds }: { ms: number; hasSeconds?: boolean }) {
  if (Number.isNaN(ms)) return <>Unknown</>;
  return (
    <time class="nowrap" dateTime={new Date(ms).toISOString()} title={WITH_ZONE.format(ms)}>
      {formatTime(ms) + (hasSeconds ? formatClock(ms).slice(-3) : "")}
    </time>
  );
}
