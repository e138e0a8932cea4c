// A versioned bucket as it was at an earlier time.
import { useState } from "preact/hooks";
import { Badge, Button, Card, type Column, Empty, LoadedTable, NameLink, Page, TextField } from "../../components";
import { Timestamp } from "../../components/Timestamp";
import { formatBytes } from "../../lib/format";
import { useDebounced } from "../../lib/hooks";
import { href, navigate, useRoute } from "../../lib/router";
import { listAtTime, type PointInTime, type Version } from "../../s3/listing";
import { RestoreBucketDialog } from "./RestoreBucketDialog";
import { usePages } from "./usePages";
import { CANNOT, usePermissions } from "./usePermissions";

export function HistoryPage({ bucket }: { bucket: string }) {
  const { query } = useRoute();
  const values = { at: query.get("at") ?? "", prefix: query.get("prefix") ?? "" };
  const bind = (name: keyof typeof values) => ({
    value: values[name],
    onChange: (value: string) =>
      navigate(href(["buckets", bucket, "history"], { ...values, [name]: value }), { replace: true }),
  });
  // The selected second is included, because the page shows times without their fractions.
  const point = { bucket, prefix: values.prefix, atMs: new Date(values.at).getTime() + 999 };
  const key = JSON.stringify(point);
  const isSettled = useDebounced(key) === key;
  const hasTime = !Number.isNaN(point.atMs);
  const can = usePermissions(bucket).data ?? CANNOT;
  const [restoring, setRestoring] = useState<PointInTime>();
  return (
    <Page
      title={`${bucket}: history`}
      description="The objects at an earlier time. Versions that were deleted permanently cannot be shown or restored."
      parents={[
        { label: "Buckets", href: href(["buckets"]) },
        { label: bucket, href: href(["buckets", bucket]) },
      ]}
      actions={
        can("predastore:PlanRestore") &&
        can("predastore:RestoreBucket") && (
          <Button icon="history" disabled={!hasTime} onClick={() => setRestoring(point)}>
            Restore to this time
          </Button>
        )
      }
    >
      <Card>
        <div class="columns">
          <TextField label="Local time" type="datetime-local" step={1} {...bind("at")} />
          <TextField label="Prefix" placeholder="All objects" {...bind("prefix")} />
        </div>
      </Card>
      {hasTime ? isSettled && <EarlierObjects key={key} point={point} /> : <Empty icon="clock" title="Select a time" />}
      {restoring && <RestoreBucketDialog point={restoring} onClose={() => setRestoring(undefined)} />}
    </Page>
  );
}

function EarlierObjects({ point }: { point: PointInTime }) {
  const { resource, pager, isFirst } = usePages((cursor, signal) => listAtTime(point, cursor, signal));
  const columns: Column<Version>[] = [
    {
      header: "Key",
      cell: ({ key, versionId: version }) => (
        <NameLink value={key} href={href(["buckets", point.bucket], { key, version })} />
      ),
    },
    { header: "Size", kind: "number", cell: ({ size }) => formatBytes(size) },
    { header: "Last modified", cell: ({ modifiedMs }) => <Timestamp ms={modifiedMs} hasSeconds /> },
    {
      header: "Since then",
      cell: ({ isLatest }) => (isLatest ? "Unchanged" : <Badge tone="info">Replaced or deleted</Badge>),
    },
  ];
  const empty = isFirst ? "No stored version was current at this time." : "No further objects.";
  return (
    <Card flush title="Objects" actions={pager}>
      <LoadedTable dense label="Objects" {...{ resource, columns, empty }} rowKey={({ key }) => key} />
    </Card>
  );
}
