import { api } from "../../api/client";
import {
  Badge,
  Card,
  type Column,
  Command,
  Empty,
  ErrorNotice,
  Facts,
  Loaded,
  NameLink,
  Page,
  Table,
} from "../../components";
import { formatBytes, formatCount, formatRate, plural } from "../../lib/format";
import { POLL_MS, useLoad } from "../../lib/hooks";
import { href, useRoute } from "../../lib/router";
import { JobButtons, JobNotice } from "./controls";
import { ImportDetails } from "./ImportDetails";
import {
  type BucketImport,
  type ImportList,
  type ImportProps,
  lastPassAge,
  PassProgress,
  PhaseBadge,
  problemCounts,
  rateOf,
  Source,
} from "./progress";

/** `#/imports` and `#/imports/BUCKET`. */
export function ImportsPage() {
  const [, bucket] = useRoute().path;
  const imports = useLoad((signal) => api.get("/v1/imports", { signal }), [], { pollMs: POLL_MS });
  const item = imports.data?.imports.find((each) => each.bucket === bucket);
  const hasButtons = bucket === undefined || item?.active;
  return (
    <Page
      title={bucket ?? "Imports"}
      description={
        item ? <Source item={item} /> : !bucket && "Buckets that are copied from MinIO or another S3 service."
      }
      parents={bucket === undefined ? undefined : [{ label: "Imports", href: href(["imports"]) }]}
      badges={item && <PhaseBadge item={item} />}
      actions={hasButtons && imports.data && <JobButtons list={imports.data} onChange={imports.reload} />}
    >
      <ErrorNotice error={imports.data && imports.error} />
      <Loaded resource={imports}>
        {(list) => {
          if (bucket === undefined) return list.imports.length > 0 ? <AllImports list={list} /> : <NoImports />;
          if (item) return <ImportDetails key={bucket} list={list} item={item} />;
          return (
            <Card flush>
              <Empty icon="search" title="This bucket has no import" />
            </Card>
          );
        }}
      </Loaded>
    </Page>
  );
}

function NoImports() {
  const source = ["URL", "--access-key", "ID", "--secret-key-file", "FILE"];
  return (
    <Card flush>
      <Empty icon="download" title="No imports">
        <div class="stack">
          <p>
            An import copies buckets with their settings and versions, and keeps ids, times and ETags. It only reads the
            source, and catches up while clients still write there.
          </p>
          <Command title="Check what would be imported" words={["predastore", "import", "plan", source]} />
          <Command title="Start the import" words={["predastore", "import", "start", source]} />
        </div>
      </Empty>
    </Card>
  );
}

const COLUMNS: Column<ImportProps>[] = [
  {
    header: "Bucket",
    cell: ({ item }) => (
      <>
        <NameLink value={item.bucket} href={href(["imports", item.bucket])} />
        <p class="hint">
          <Source item={item} />
        </p>
      </>
    ),
  },
  { header: "Phase", cell: ({ item }) => <PhaseBadge item={item} /> },
  { header: "Progress", cell: (row) => (row.item.active ? <PassProgress {...row} /> : "–") },
  { header: "Rate", kind: "number", cell: rateOf },
  { header: "Last complete pass", cell: (row) => (row.item.active ? lastPassAge(row) : "–") },
  { header: "Problems", cell: ({ item }) => <ProblemBadges item={item} /> },
];

function AllImports({ list }: { list: ImportList }) {
  const active = list.imports.filter((item) => item.active);
  const ended = list.imports.filter((item) => !item.active);
  const rows = [...active, ...ended].map((item) => ({ list, item }));
  return (
    <>
      <JobNotice list={list} />
      {active.length > 0 && <Totals list={list} active={active} />}
      <Card flush>
        <Table label="Imports" columns={COLUMNS} rows={rows} rowKey={({ item }) => item.bucket} />
      </Card>
    </>
  );
}

function Totals({ list, active }: { list: ImportList; active: BucketImport[] }) {
  const total = (field: "versions_copied" | "bytes_copied" | "bytes_per_second"): number =>
    active.reduce((sum, item) => sum + item[field], 0);
  const { bytes_per_second: rateLimit, requests_per_node: requests = 0 } = list.limits;
  return (
    <Card title={`Importing ${plural(active.length, "bucket")}`}>
      <Facts
        items={[
          ["Versions copied", formatCount(total("versions_copied"))],
          ["Transferred", formatBytes(total("bytes_copied"))],
          ["Rate", list.state === "running" ? formatRate(total("bytes_per_second")) : "–"],
          ["Rate limit", rateLimit ? formatRate(rateLimit) : "None"],
          ["Requests per node", formatCount(requests)],
        ]}
      />
      <Command title="To finish, stop all writes to the source and run" words={["predastore", "import", "finish"]} />
    </Card>
  );
}

function ProblemBadges({ item }: { item: BucketImport }) {
  const { skipped, failed } = item.active ? problemCounts(item) : { skipped: 0, failed: 0 };
  const hasError = item.active && Boolean(item.error || item.finish_error);
  if (!hasError && skipped + failed + item.difference_count === 0) return <span class="muted">None</span>;
  return (
    <div class="row">
      {hasError && <Badge tone="danger">Error</Badge>}
      {failed > 0 && <Badge tone="danger">{formatCount(failed)} failed</Badge>}
      {skipped > 0 && <Badge tone="warning">{formatCount(skipped)} skipped</Badge>}
      {item.difference_count > 0 && <Badge tone="warning">{plural(item.difference_count, "difference")}</Badge>}
    </div>
  );
}
