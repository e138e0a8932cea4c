import { useState } from "preact/hooks";
import { api, type Schema } from "../../api/client";
import { can } from "../../api/session";
import {
  Badge,
  Card,
  type Column,
  Command,
  Empty,
  Loaded,
  Message,
  Name,
  Pager,
  OutdatedNotice,
  Table,
  VersionName,
} from "../../components";
import { capitalize, formatCount } from "../../lib/format";
import { POLL_MS, useLoad } from "../../lib/hooks";
import { s3api } from "../buckets/commands";
import { destinationName, DestinationTable } from "./destinations";

const PAGE_ROWS = 100;

const COLUMNS: Column<Schema<"UnreplicatedObject">>[] = [
  {
    header: "State",
    cell: ({ state }) => <Badge tone={state === "failed" ? "danger" : "warning"}>{capitalize(state)}</Badge>,
  },
  { header: "Key", cell: (row) => <VersionName of={row} /> },
  { header: "Destination", cell: (row) => <Name value={destinationName(row)} /> },
  { header: "Reason", cell: ({ error }) => <Message text={error} /> },
];

/** A page for operators, and a tab of the bucket's settings for its owner. */
export function BucketReplication({ bucket }: { bucket: string }) {
  const state = useLoad(
    (signal) => api.get("/v1/replication/buckets/{bucket}", { path: { bucket }, signal }),
    [bucket],
    { pollMs: POLL_MS },
  );
  return (
    <Loaded resource={state}>
      {(data) =>
        data.destinations.length === 0 ? (
          <NotReplicated bucket={bucket} arn={data.usable_arns[0]} />
        ) : (
          <>
            <OutdatedNotice resource={state} />
            <Card flush title="Destinations">
              <DestinationTable rows={data.destinations} onChange={state.reload} />
            </Card>
            {data.objects.length > 0 && <UnreplicatedObjects {...data} />}
            <Command title="Show the rules" words={s3api("get-bucket-replication", bucket)} />
            {can("predastore:VerifyReplication") && (
              <Command title="Compare both sides" words={["predastore", "replication", "verify", bucket]} />
            )}
          </>
        )
      }
    </Loaded>
  );
}

function configurationFor(arn: string): string {
  const rule = {
    Status: "Enabled",
    Priority: 1,
    Filter: { Prefix: "" },
    DeleteMarkerReplication: { Status: "Disabled" },
    ExistingObjectReplication: { Status: "Enabled" },
    Destination: { Bucket: arn },
  };
  return JSON.stringify({ Role: "", Rules: [rule] });
}

function NotReplicated({ bucket, arn }: { bucket: string; arn?: string }) {
  return (
    <Card flush>
      <Empty icon="copy" title="This bucket is not replicated">
        {arn === undefined ? (
          <p>
            An operator adds an S3 target for the bucket's account with <code>predastore target create</code>. To use
            it, you need the permission <code>predastore:UseTarget</code>.
          </p>
        ) : (
          <Command
            title="To replicate all objects, but no deletes, run"
            words={s3api(
              "put-bucket-replication",
              bucket,
              "--replication-configuration",
              configurationFor(arn.replace(/\*$/, bucket)),
            )}
          />
        )}
      </Empty>
    </Card>
  );
}

function UnreplicatedObjects({ objects, destinations }: Schema<"BucketReplication">) {
  const [wanted, setPage] = useState(0);
  const pages = Math.ceil(objects.length / PAGE_ROWS);
  const page = Math.min(wanted, pages - 1);
  const rows = objects.slice(page * PAGE_ROWS, (page + 1) * PAGE_ROWS);
  const total = destinations.reduce((sum, { failed, skipped }) => sum + failed + skipped, 0);
  const limit = objects.length < total ? ` Listing ${formatCount(objects.length)} of ${formatCount(total)}.` : "";
  return (
    <div class="problem-lists">
      <Card
        flush
        title="Problems"
        description={`Failed changes are retried. Skipped versions cannot be copied.${limit}`}
        actions={<Pager {...{ page, pages }} onChange={setPage} />}
      >
        <Table label="Problems" columns={COLUMNS} rows={rows} rowKey={(row) => rows.indexOf(row)} dense />
      </Card>
    </div>
  );
}
