import { useState } from "preact/hooks";
import { api, type Schema } from "../../api/client";
import { Badge, Card, type Column, LoadedTable, Message, Name, Pager, Table, VersionName } from "../../components";
import { capitalize, formatCount, plural } from "../../lib/format";
import { POLL_MS, useLoad } from "../../lib/hooks";
import type { StandbyBucket } from "./state";

type Problem = Schema<"StandbyProblem">;

const KIND: Column<Problem> = {
  header: "Kind",
  cell: ({ kind }) => <Badge tone={kind === "failed" ? "danger" : "warning"}>{capitalize(kind)}</Badge>,
};
const BUCKET: Column<Problem> = { header: "Bucket", cell: ({ bucket }) => <Name value={bucket || "–"} /> };
const DETAILS: Column<Problem>[] = [
  { header: "Name", cell: (row) => <VersionName of={row} /> },
  { header: "Reason", cell: ({ detail }) => <Message text={detail} /> },
];

const keyOf = (row: Problem): string => JSON.stringify(row);

/** The problems of objects are on the page of their bucket. */
export function ConfigurationProblems({ problems }: { problems: Problem[] }) {
  const rows = problems.filter(({ kind }) => kind === "setting" || kind === "identity" || kind === "bucket");
  if (rows.length === 0) return null;
  const title = "Settings and identities that differ from the source";
  return (
    <div class="problem-lists">
      <Card
        title={title}
        description={
          <>
            This list is limited. See also <code>predastore standby problems</code>.
          </>
        }
        flush
      >
        <Table label={title} columns={[KIND, BUCKET, ...DETAILS]} rows={rows} rowKey={keyOf} dense />
      </Card>
    </div>
  );
}

const TABLE = { columns: [KIND, ...DETAILS], rowKey: keyOf, dense: true };

export function ObjectProblems({ item: { bucket, failed, skipped } }: { item: StandbyBucket }) {
  const problems = useLoad(
    (signal) =>
      api.get("/v1/standby/buckets/{bucket}/problems", { path: { bucket }, signal }).then((body) => body.problems),
    [bucket],
    { pollMs: POLL_MS },
  );
  const total = failed + skipped;
  const shown = problems.data?.length ?? total;
  const limit = shown < total ? ` Showing ${formatCount(shown)} of ${formatCount(total)}.` : "";
  return (
    <div class="problem-lists">
      <Card
        title="Problems"
        description={`Failed keys are retried, and hold back the complete time. Skipped versions cannot be copied.${limit}`}
        flush
      >
        <LoadedTable label="Problems" {...TABLE} resource={problems} empty="No problems." />
      </Card>
    </div>
  );
}

export function Differences({ bucket, verification }: { bucket: string; verification: Schema<"StandbyVerification"> }) {
  const [page, setPage] = useState(0);
  const loaded = useLoad(
    (signal) =>
      api.get("/v1/standby/buckets/{bucket}/differences/{page}", { path: { bucket, page: String(page) }, signal }),
    [bucket, page],
  );
  const pager = <Pager page={page} hasNext={loaded.data?.truncated} onChange={setPage} />;
  return (
    <div class="problem-lists">
      <Card
        title="Differences"
        description={`The last verification compared ${plural(verification.versions, "version")}.`}
        actions={pager}
        flush
      >
        <LoadedTable
          label="Differences"
          {...TABLE}
          resource={{ ...loaded, data: loaded.data?.problems }}
          empty="The differences are no longer stored."
        />
      </Card>
    </div>
  );
}
