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
import { href } from "../../lib/router";
import { listingHref } from "../objects/location";
import { CreateBucketDialog } from "./CreateBucketDialog";
import { PublicBadge } from "./PublicBadge";

type Bucket = Schema<"BrowsableBucket">;

const Unknown = () => <span class="muted">Unknown</span>;

function BucketName({ bucket }: { bucket: Bucket }) {
  const { name, prefixes } = bucket;
  const link = (prefix: string) => (
    <NameLink key={prefix} value={prefix || name} href={listingHref({ bucket: name, prefix, showsDeleted: false })} />
  );
  return (
    <div class="bucket-name">
      <Icon name="bucket" size={18} />
      <div class="row">
        {link("")}
        {bucket.is_public && <PublicBadge />}
        {bucket.object_lock && <Badge icon="lock">Object Lock</Badge>}
        {bucket.has_replication && <Badge icon="copy">Replication</Badge>}
        {bucket.is_importing && <Badge tone="info">Importing</Badge>}
        {bucket.is_standby && <Badge tone="info">Standby</Badge>}
      </div>
      {prefixes.map(link)}
    </div>
  );
}

/** Replaces the other columns at phone width. */
function summaryOf({ objects, object_bytes: bytes, versioning, ...bucket }: Bucket): string {
  return [
    objects === undefined || bytes === undefined
      ? "Size unknown"
      : `${plural(objects, "object")}, ${formatBytes(bytes)}`,
    bucket.noncurrent_versions
      ? `${formatBytes(bucket.noncurrent_bytes ?? 0)} noncurrent`
      : versioning !== "off" && `versioning ${versioning}`,
    bucket.part_bytes && `${formatBytes(bucket.part_bytes)} incomplete`,
  ]
    .filter(Boolean)
    .join(" · ");
}

function BucketSize({ bucket }: { bucket: Bucket }) {
  const { name, object_bytes: bytes, noncurrent_versions: versions = 0, part_bytes: partBytes = 0 } = bucket;
  if (bytes === undefined) return <Unknown />;
  return (
    <>
      {formatBytes(bytes)}
      {versions > 0 && (
        <a
          class="noncurrent-size"
          href={listingHref({ bucket: name, prefix: "", showsDeleted: true })}
          title={`${plural(versions, "noncurrent version")}. Show deleted objects.`}
        >
          + {formatBytes(bucket.noncurrent_bytes ?? 0)} noncurrent
        </a>
      )}
      {partBytes > 0 && (
        <a class="noncurrent-size" href={href(["buckets", name, "settings"], { tab: "uploads" })}>
          + {formatBytes(partBytes)} incomplete uploads
        </a>
      )}
    </>
  );
}

const COLUMNS: Column<Bucket>[] = [
  { header: "Name", cell: (bucket) => <BucketName bucket={bucket} /> },
  {
    header: "Objects",
    kind: "number",
    cell: ({ objects }) => (objects === undefined ? <Unknown /> : formatCount(objects)),
  },
  { header: "Size", kind: "number", cell: (bucket) => <BucketSize bucket={bucket} /> },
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
        <Table label="Buckets" columns={COLUMNS} rows={rows} rowKey={({ name }) => name} summary={summaryOf} />
      ) : (
        <Empty icon="search" title="No matching buckets" />
      )}
    </>
  );
}
