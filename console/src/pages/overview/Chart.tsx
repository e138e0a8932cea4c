import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { Card } from "../../components";
import { formatClock } from "../../lib/format";
import { useStore } from "../../lib/store";
import { isDark } from "../../lib/theme";

interface Series {
  label: string;
  /** The name of a design token. */
  color: string;
  /** Null where there is no value. */
  values: (number | null)[];
  isFaint?: boolean;
}

export interface Metric {
  title: string;
  format: (value: number) => string;
  /** Places the grid lines at powers of two. */
  isBinary?: boolean;
  series: Series[];
}

const HEIGHT = 150;
const POWERS_OF_TWO = Array.from({ length: 50 }, (_, exponent) => 2 ** exponent);

/** A value without neighbours has no line, so it is drawn as a point. */
function isolatedPoints(plot: uPlot, series: number): number[] {
  const values = Array.from(plot.data[series] ?? []);
  const has = (index: number) => typeof values[index] === "number";
  return [...values.keys()].filter((index) => has(index) && !has(index - 1) && !has(index + 1));
}

function plotOptions(metric: Metric, width: number, onCursor: (slot: number | null) => void): uPlot.Options {
  const style = getComputedStyle(document.documentElement);
  const token = (name: string) => style.getPropertyValue(`--${name}`).trim();
  const axis = { stroke: token("text-muted"), font: `11px ${token("font")}`, ticks: { show: false } };
  const yMin = metric.isBinary ? 1024 : 2;
  return {
    width,
    height: HEIGHT,
    ms: 1,
    padding: [8, 20, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, sync: { key: "activity" } },
    hooks: { setCursor: [(plot) => onCursor(plot.cursor.idx ?? null)] },
    scales: { y: { range: (_plot, _min, max) => [0, Math.max(max * 1.1, yMin)] } },
    axes: [
      {
        ...axis,
        size: 24,
        space: 70,
        incrs: [60_000, 120_000, 300_000],
        grid: { show: false },
        values: (_, times) => times.map((time) => formatClock(time).slice(0, 5)),
      },
      {
        ...axis,
        size: 68,
        space: 28,
        ...(metric.isBinary && { incrs: POWERS_OF_TWO }),
        grid: { stroke: token("border"), width: 1 },
        values: (_, values) => values.map(metric.format),
      },
    ],
    series: [
      {},
      ...metric.series.map(({ color, isFaint }) => ({
        stroke: isFaint ? `${token(color)}80` : token(color),
        width: isFaint ? 1 : 1.5,
        fill: isFaint ? undefined : `${token(color)}14`,
        points: { show: false, size: 4, fill: token(color), filter: isolatedPoints },
      })),
    ],
  };
}

export function Chart({ times, metric }: { times: number[]; metric: Metric }) {
  const container = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const definition = useRef(metric);
  const [cursor, setCursor] = useState<number | null>(null);
  const dark = useStore(isDark);

  // A canvas does not follow CSS, so the plot is created again when the theme changes.
  useEffect(() => {
    const element = container.current;
    if (!element) return;
    const created = new uPlot(plotOptions(definition.current, element.clientWidth, setCursor), undefined, element);
    const observer = new ResizeObserver(() => created.setSize({ width: element.clientWidth, height: HEIGHT }));
    observer.observe(element);
    plot.current = created;
    return () => {
      observer.disconnect();
      created.destroy();
    };
  }, [dark]);
  useEffect(() => plot.current?.setData([times, ...metric.series.map(({ values }) => values)]), [times, metric, dark]);

  const slot = cursor ?? times.length - 1;
  return (
    <Card title={metric.title} actions={cursor !== null && <span class="hint">{formatClock(times[slot] ?? 0)}</span>}>
      <dl class="legend">
        {metric.series.map(({ label, color, values, isFaint }) => (
          <div key={label}>
            <dt class={isFaint ? "faint" : undefined} style={{ "--swatch": `var(--${color})` }}>
              {label}
            </dt>
            <dd>{typeof values[slot] === "number" ? metric.format(values[slot]) : "–"}</dd>
          </div>
        ))}
      </dl>
      <div
        ref={container}
        class="plot"
        role="img"
        aria-label={`${metric.title} chart. Select Tables for the values.`}
      />
    </Card>
  );
}
