import { useState } from "preact/hooks";
import { api, type Schema } from "../../api/client";
import { Card, Loaded, Notice, Table, type Column } from "../../components";
import { formatClock, formatDuration, formatLatency, formatNumber, formatRate } from "../../lib/format";
import { POLL_MS, useLoad } from "../../lib/hooks";
import { Chart, type Metric } from "./Chart";

type Slots = Schema<"Activity">;

const VIEWS = [
  { label: "10 min", spanMs: 600_000, View: Chart },
  { label: "2 min", spanMs: 120_000, View: Chart },
  { label: "Tables", spanMs: 30_000, View: MetricTable },
] as const;

function latestSlots(slots: Slots, spanMs: number): Slots {
  const first = Math.max(slots.reads.requests.length - Math.ceil(spanMs / slots.slot_ms), 0);
  const cut = (series: Slots["reads"]) =>
    Object.fromEntries(Object.entries(series).map(([name, values]) => [name, values.slice(first)])) as typeof series;
  const [reads, writes, others] = [cut(slots.reads), cut(slots.writes), cut(slots.others)];
  return { ...slots, reads, writes, others, start_ms: slots.start_ms + first * slots.slot_ms };
}

function metricsOf({ reads, writes, others, slot_ms }: Slots): Metric[] {
  const perSecond = (counts: number[]) => counts.map((count) => (count * 1000) / slot_ms);
  const latency = (micros: number[]) => micros.map((value) => (value > 0 ? value / 1000 : null));
  const total = (field: "client_errors" | "server_errors") =>
    perSecond(reads[field].map((count, slot) => count + (writes[field][slot] ?? 0) + (others[field][slot] ?? 0)));
  const formatFrequency = (value: number) => `${formatNumber(value)}/s`;
  return [
    {
      title: "Throughput",
      format: formatRate,
      isBinary: true,
      series: [
        { label: "Read", color: "series-1", values: perSecond(reads.bytes) },
        { label: "Write", color: "series-2", values: perSecond(writes.bytes) },
      ],
    },
    {
      title: "Requests",
      format: formatFrequency,
      series: [
        { label: "Read", color: "series-1", values: perSecond(reads.requests) },
        { label: "Write", color: "series-2", values: perSecond(writes.requests) },
        { label: "Other", color: "series-3", values: perSecond(others.requests) },
      ],
    },
    {
      title: "Latency",
      format: formatLatency,
      series: [
        { label: "Read p50", color: "series-1", values: latency(reads.p50_us) },
        { label: "Read p99", color: "series-1", values: latency(reads.p99_us), isFaint: true },
        { label: "Write p50", color: "series-2", values: latency(writes.p50_us) },
        { label: "Write p99", color: "series-2", values: latency(writes.p99_us), isFaint: true },
      ],
    },
    {
      title: "Errors",
      format: formatFrequency,
      series: [
        { label: "Client (4xx)", color: "series-3", values: total("client_errors") },
        { label: "Server (5xx)", color: "danger", values: total("server_errors") },
      ],
    },
  ];
}

export function Activity() {
  const activity = useLoad((signal) => api.get("/v1/activity", { signal }), [], { pollMs: POLL_MS });
  const [view, setView] = useState<(typeof VIEWS)[number]>(VIEWS[0]);
  return (
    <>
      <div class="row spread">
        <div>
          <h2 class="section-title">S3 activity</h2>
          <p class="hint">All nodes, last {formatDuration(view.spanMs / 1000)}</p>
        </div>
        <div class="segmented" role="group" aria-label="Presentation">
          {VIEWS.map((each) => (
            <button key={each.label} aria-pressed={each === view} onClick={() => setView(each)}>
              {each.label}
            </button>
          ))}
        </div>
      </div>
      <Loaded resource={activity}>
        {(all) => {
          const slots = latestSlots(all, view.spanMs);
          const times = slots.reads.requests.map((_, slot) => slots.start_ms + (slot + 1) * slots.slot_ms);
          return (
            <>
              {slots.missing_nodes.length > 0 && (
                <Notice>The latest figures do not include {slots.missing_nodes.join(", ")}.</Notice>
              )}
              <div class="charts">
                {metricsOf(slots).map((metric) => (
                  <view.View key={metric.title} times={times} metric={metric} />
                ))}
              </div>
            </>
          );
        }}
      </Loaded>
    </>
  );
}

function MetricTable({ times, metric }: { times: number[]; metric: Metric }) {
  const columns: Column<number>[] = [
    { header: "Time", cell: (slot) => formatClock(times[slot] ?? 0) },
    ...metric.series.map(({ label, values }): Column<number> => {
      const cell = (slot: number) => (typeof values[slot] === "number" ? metric.format(values[slot]) : "–");
      return { header: label, kind: "number", cell };
    }),
  ];
  const newestFirst = [...times.keys()].reverse();
  return (
    <Card title={metric.title} flush>
      <Table dense label={metric.title} columns={columns} rows={newestFirst} rowKey={(slot) => slot} />
    </Card>
  );
}
