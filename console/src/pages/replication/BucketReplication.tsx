import { useState } from "preact/hooks";
import { api, type Schema } from "../../api/client";
import { can } from "../../api/session";
import {
  Badge,
  Card,
  type Column,
  Command,
  Loaded,
  Message,
  Name,
  OutdatedNotice,
  Pager,
  Table,
  VersionName,
} from "../../components";
import { capitalize, formatCount } from "../../lib/format";
import { POLL_MS, useLoad } from "../../lib/hooks";
import type { Can } from "../buckets/usePermissions";
import { destinationName, DestinationTable } from "./destinations";
import { Rules } from "./Rules";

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
export function BucketReplication({ bucket, can: canOnBucket }: { bucket: string; can: Can }) {
  const state = useLoad(
    (signal) => api.get("/v1/replication/buckets/{bucket}", { path: { bucket }, signal }),
    [bucket],
    { pollMs: POLL_MS },
  );
  return (
    <Loaded resource={state}>
      {(data) => (
        <>
          <OutdatedNotice resource={state} />
          <Card flush title="Destinations">
            {data.destinations.length > 0 ? (
              <DestinationTable rows={data.destinations} onChange={state.reload} />
            ) : (
              <p class="table-note">This bucket is not replicated.</p>
            )}
          </Card>
          {data.objects.length > 0 && <UnreplicatedObjects {...data} />}
          {canOnBucket("s3:GetReplicationConfiguration") && (
            <Rules bucket={bucket} state={data} canEdit={canOnBucket("s3:PutReplicationConfiguration")} />
          )}
          {data.destinations.length > 0 && can("predastore:VerifyReplication") && (
            <Command title="Compare both sides" words={["predastore", "replication", "verify", bucket]} />
          )}
        </>
      )}
    </Loaded>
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
