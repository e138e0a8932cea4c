import type { Tone } from "./Badge";

/** `percent` is undefined while the total is unknown. */
export function Progress({ label, percent, tone = "info" }: { label: string; percent?: number; tone?: Tone }) {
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
