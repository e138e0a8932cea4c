import { useState } from "preact/hooks";
import { Badge, Button, Card, type Column, Command, Facts, NameLink, Notice, Table, Toolbar } from "../../components";
import { formatBytes, formatCount, plural } from "../../lib/format";
import { href } from "../../lib/router";
import { ConfigurationProblems, Differences, ObjectProblems } from "./problems";
import { SourceError } from "./SourceError";
import {
  type BucketProps,
  CompleteUntil,
  formatVersions,
  isFailing,
  PassProgress,
  type Standby,
  StandbyBadge,
  type StandbyBucket,
} from "./state";

const ROWS_MAX = 200;

const COLUMNS: Column<BucketProps>[] = [
  { header: "Bucket", cell: ({ item }) => <NameLink value={item.bucket} href={href(["standby", item.bucket])} /> },
  {
    header: "State",
    cell: (row) => (
      <>
        <StandbyBadge {...row} />
        <PassProgress {...row} />
      </>
    ),
  },
  { header: "Complete until", cell: (row) => <CompleteUntil {...row} /> },
  { header: "Copied", kind: "number", cell: ({ item }) => formatBytes(item.bytes_copied) },
  { header: "Retained", kind: "number", cell: ({ item }) => formatBytes(item.retained_bytes) },
  { header: "Last verification", cell: ({ item }) => <Verification item={item} /> },
];

/** Buckets that hold back the complete time come first, then those with other problems. */
function urgency(item: StandbyBucket): number {
  if (isFailing(item)) return 3;
  if (item.complete_until_ms === undefined) return 2;
  return item.skipped || item.verification?.differences || item.verification?.error ? 1 : 0;
}

export function BucketTable({ standby }: { standby: Standby }) {
  const [search, setSearch] = useState("");
  const found = standby.buckets.filter(({ bucket }) => bucket.includes(search)).sort((a, b) => urgency(b) - urgency(a));
  const rows = found.slice(0, ROWS_MAX).map((item) => ({ standby, item }));
  return (
    <Card flush>
      <Toolbar label="Find a bucket" search={search} onSearch={setSearch}>
        <span class="hint">
          {found.length > ROWS_MAX && `${ROWS_MAX} of `}
          {plural(found.length, "bucket")}
        </span>
      </Toolbar>
      {rows.length > 0 && <Table label="Buckets" columns={COLUMNS} rows={rows} rowKey={({ item }) => item.bucket} />}
    </Card>
  );
}

function Verification({ item: { verification } }: { item: StandbyBucket }) {
  if (!verification) return <span class="muted">None</span>;
  const { ended, error, versions, differences } = verification;
  if (error) return <Badge tone="danger">Failed</Badge>;
  if (!ended)
    return (
      <Badge tone="info" icon="refresh">
        {formatCount(versions)} compared
      </Badge>
    );
  return <Badge tone={differences > 0 ? "warning" : "success"}>{plural(differences, "difference")}</Badge>;
}

export function BucketDetails({ standby, item }: BucketProps) {
  const { bucket, verification } = item;
  const open = (
    <Button small icon="bucket" href={href(["buckets", bucket])}>
      Open bucket
    </Button>
  );
  return (
    <>
      {item.error && item.error !== standby.error && (
        <Notice tone="danger" title="The copy of this bucket cannot continue">
          <SourceError text={item.error} />
        </Notice>
      )}
      {verification?.error && (
        <Notice tone="danger" title="The last verification could not compare both sides">
          <SourceError text={verification.error} />
        </Notice>
      )}
      <Card title="Copy" actions={open}>
        <PassProgress {...{ standby, item }} />
        <Facts
          items={[
            ["Complete until", <CompleteUntil {...{ standby, item }} />],
            ["Copied", formatVersions(item.versions_copied, item.bytes_copied)],
            ["Retained", formatVersions(item.retained_versions, item.retained_bytes)],
            ["Last verification", <Verification item={item} />],
          ]}
        />
        {item.retained_versions > 0 && (
          <Command
            title="List the versions that the source has deleted or replaced"
            words={["predastore", "standby", "deleted", bucket]}
          />
        )}
      </Card>
      <ConfigurationProblems problems={standby.problems.filter((problem) => problem.bucket === bucket)} />
      {item.failed + item.skipped > 0 && <ObjectProblems item={item} />}
      {verification?.ended && verification.differences > 0 && (
        <Differences key={verification.id} {...{ bucket, verification }} />
      )}
    </>
  );
}
