import { formatPercent } from "../lib/format";
import type { Tone } from "./Badge";

interface Props {
  label: string;
  /** Undefined while the total is unknown. */
  percent?: number;
  tone?: Tone;
}

/** A bar, followed by its figure. */
export function PercentProgress(props: Props) {
  return (
    <div class="percent-progress">
      <Progress {...props} />
      <span class="hint nowrap">{props.percent === undefined ? "Counting" : formatPercent(props.percent)}</span>
    </div>
  );
}

export function Progress({ label, percent, tone = "info" }: Props) {
  const value = percent === undefined ? undefined : Math.min(100, Math.max(0, percent || 0));
  return (
    <div
      class={`progress tone-${tone}`}
      role="progressbar"
      aria-label={label}
      aria-valuenow={value && Math.floor(value)}
    >
      {value === undefined ? <div class="indeterminate" /> : value > 0 && <div style={{ width: `${value}%` }} />}
    </div>
  );
}
