import { useState } from "preact/hooks";
import { api, type Schema } from "../../api/client";
import {
  Badge,
  Button,
  Card,
  type Column,
  Command,
  Facts,
  LoadedTable,
  Message,
  Notice,
  Pager,
  VersionName,
} from "../../components";
import { capitalize, formatBytes, formatCount, formatTime, plural } from "../../lib/format";
import { POLL_MS, useLoad } from "../../lib/hooks";
import { href } from "../../lib/router";
import { JobNotice } from "./controls";
import { type BucketImport, type ImportProps, lastPassAge, PassProgress, problemCounts, rateOf } from "./progress";

type Difference = Schema<"ImportDifference">;

const COLUMNS: Column<Difference>[] = [
  {
    header: "Kind",
    cell: ({ kind }) => <Badge tone={kind === "failed" ? "danger" : "warning"}>{capitalize(kind)}</Badge>,
  },
  { header: "Key or setting", cell: (row) => <VersionName of={row} /> },
  { header: "Reason", cell: ({ detail }) => <Message text={detail} /> },
];

const keyOf = ({ kind, key, version_id: version, detail }: Difference): string =>
  JSON.stringify([kind, key, version, detail]);

export function ImportDetails({ list, item }: ImportProps) {
  const { skipped, failed } = problemCounts(item);
  return (
    <>
      {item.active && <JobNotice list={list} />}
      {item.active && item.error && (
        <Notice tone="danger" title="The import cannot continue, and is retried automatically">
          <Message text={item.error} />
        </Notice>
      )}
      {item.active && item.finish_error && !item.finish_lacked_consent && (
        <Notice tone="danger" title="The last attempt to finish could not compare both sides">
          <Message text={item.finish_error} />
        </Notice>
      )}
      {item.deletes_need_consent && (
        <Notice tone="warning" title="This bucket may hold the only copy of versions that the source has deleted">
          <Command
            title="Finishing needs --accept-deletes or --ignore-deletes. To review the versions, run"
            words={["predastore", "import", "deletes", item.bucket]}
          />
        </Notice>
      )}
      <Summary list={list} item={item} />
      <div class="problem-lists stack">
        {item.active && skipped + failed > 0 && <Problems bucket={item.bucket} total={skipped + failed} />}
        {item.difference_count > 0 && <Differences key={item.finish_id} item={item} />}
      </div>
    </>
  );
}

function Summary({ list, item }: ImportProps) {
  const { source_versions: versions, source_bytes: bytes = 0 } = item;
  return (
    <Card
      title={item.active ? "Progress" : "Result"}
      description={`The bucket ${item.active ? "is read-only until the import finishes" : "accepts writes"}.`}
      actions={
        <Button small icon="bucket" href={href(["buckets", item.bucket])}>
          Open bucket
        </Button>
      }
    >
      {item.active && <PassProgress list={list} item={item} />}
      <Facts
        items={[
          versions !== undefined && ["Versions at source", formatCount(versions)],
          versions !== undefined && ["Data at source", formatBytes(bytes)],
          ["Versions copied", formatCount(item.versions_copied)],
          ["Transferred", formatBytes(item.bytes_copied)],
          item.deleted_versions > 0 && [
            "Deleted at source, kept here",
            `${plural(item.deleted_versions, "version")} (${formatBytes(item.deleted_bytes)})`,
          ],
          item.hidden_objects > 0 && ["Hidden by new delete markers", plural(item.hidden_objects, "object")],
          item.versions_removed > 0 && ["Versions removed", formatCount(item.versions_removed)],
          item.active && ["Rate", rateOf({ list, item })],
          item.active && ["Last complete pass", lastPassAge({ list, item })],
          ["Started", formatTime(item.started_ms)],
          !item.active && ["Ended", formatTime(item.updated_ms)],
          item.phase === "finished" && ["Differences", formatCount(item.difference_count)],
        ]}
      />
      {item.active && (
        <Command
          title="To finish, stop all writes to the source bucket and run"
          words={["predastore", "import", "finish", item.bucket]}
        />
      )}
    </Card>
  );
}

/** The list of all imports limits its problems, so it can omit those of this bucket. */
function Problems({ bucket, total }: { bucket: string; total: number }) {
  const problems = useLoad(
    (signal) => api.get("/v1/buckets/{bucket}/import", { path: { bucket }, signal }).then((body) => body.problems),
    [bucket],
    { pollMs: POLL_MS },
  );
  const shown = problems.data?.length ?? total;
  const limit = shown < total ? ` Showing ${shown} of ${formatCount(total)}.` : "";
  return (
    <Card
      title="Problems"
      description={`Skipped versions cannot be imported. Failed versions are retried.${limit}`}
      flush
    >
      <LoadedTable label="Problems" columns={COLUMNS} resource={problems} rowKey={keyOf} empty="No problems." dense />
    </Card>
  );
}

function Differences({ item }: { item: BucketImport }) {
  const { bucket, difference_pages: pages } = item;
  const [wanted, setPage] = useState(0);
  // A new comparison replaces the pages while it runs.
  const page = Math.max(0, Math.min(wanted, pages - 1));
  const differences = useLoad(
    (signal) =>
      api
        .get("/v1/buckets/{bucket}/import/differences/{page}", { path: { bucket, page: String(page) }, signal })
        .then((body) => body.differences),
    [bucket, page, item.difference_count],
  );
  return (
    <Card
      title="Differences"
      description={`The last comparison found ${plural(item.difference_count, "difference")}.`}
      actions={pages > 1 && <Pager {...{ page, pages }} onChange={setPage} />}
      flush
    >
      <LoadedTable
        label="Differences"
        columns={COLUMNS}
        resource={differences}
        rowKey={keyOf}
        empty="The comparison is in progress."
        dense
      />
    </Card>
  );
}
