import { useState } from "preact/hooks";
import { type Schema, api } from "../../api/client";
import { can } from "../../api/session";
import {
  Badge,
  Button,
  Card,
  type Column,
  Empty,
  Icon,
  Loaded,
  NameLink,
  Page,
  StateBadge,
  Table,
  Toolbar,
} from "../../components";
import { formatBytes, formatCount, formatTime, plural } from "../../lib/format";
import { useLoad } from "../../lib/hooks";
import { listingHref } from "../objects/location";
import { CreateBucketDialog } from "./CreateBucketDialog";

type Bucket = Schema<"BrowsableBucket">;

const COLUMNS: Column<Bucket>[] = [
  {
    header: "Name",
    cell: ({ name, prefixes, is_importing: isImporting }) => (
      <div class="bucket-name">
        <Icon name="bucket" size={18} />
        {["", ...prefixes].map((prefix) => (
          <NameLink
            key={prefix}
            value={prefix || name}
            href={listingHref({ bucket: name, prefix, showsDeleted: false })}
          />
        ))}
        {isImporting && <Badge tone="info">Importing</Badge>}
      </div>
    ),
  },
  { header: "Objects", kind: "number", cell: ({ objects }) => (objects === undefined ? "–" : formatCount(objects)) },
  {
    header: "Size",
    kind: "number",
    cell: ({ object_bytes: bytes }) => (bytes === undefined ? "–" : formatBytes(bytes)),
  },
  {
    header: "Versioning",
    cell: ({ versioning }) =>
      versioning === "off" ? <span class="muted">Off</span> : <StateBadge state={versioning} />,
  },
  { header: "Created", cell: ({ created_ms: created }) => <span class="muted nowrap">{formatTime(created)}</span> },
];

export function BucketList() {
  const list = useLoad((signal) => api.get("/v1/browse", { signal }), []);
  const [isCreating, setCreating] = useState(false);
  const create = can("s3:CreateBucket") && (
    <Button variant="primary" icon="plus" onClick={() => setCreating(true)}>
      Create bucket
    </Button>
  );
  const buckets = list.data?.buckets;
  return (
    <Page
      title="Buckets"
      description="Browse objects and manage bucket settings."
      actions={buckets?.length !== 0 && create}
    >
      <Card flush>
        <Loaded resource={list}>
          {(loaded) =>
            loaded.buckets.length > 0 ? (
              <FilteredBuckets buckets={loaded.buckets} onReload={list.reload} />
            ) : (
              <Empty icon="bucket" title="No buckets" action={create}>
                {create
                  ? "Create a bucket to start storing objects."
                  : "Your policies give you access to no bucket. Ask an administrator for access."}
              </Empty>
            )
          }
        </Loaded>
      </Card>
      {isCreating && (
        <CreateBucketDialog existing={buckets?.map(({ name }) => name) ?? []} onClose={() => setCreating(false)} />
      )}
    </Page>
  );
}

function FilteredBuckets({ buckets, onReload }: { buckets: Bucket[]; onReload: () => void }) {
  const [filter, setFilter] = useState("");
  const rows = buckets.filter(({ name }) => name.includes(filter.trim().toLowerCase()));
  return (
    <>
      <Toolbar label="Filter by name" search={filter} onSearch={setFilter}>
        <span class="hint">{plural(rows.length, "bucket")}</span>
        <Button icon="refresh" label="Refresh" onClick={onReload} />
      </Toolbar>
      {rows.length > 0 ? (
        <Table label="Buckets" columns={COLUMNS} rows={rows} rowKey={({ name }) => name} />
      ) : (
        <Empty icon="search" title="No matching buckets" />
      )}
    </>
  );
}
