// Where the shards of an object are stored, and in what state.
import { useState } from "preact/hooks";
import { type Schema, api } from "../../api/client";
import {
  Badge,
  Button,
  Card,
  type Column,
  ErrorNotice,
  Loaded,
  Name,
  Notice,
  StateBadge,
  Table,
  type Tone,
} from "../../components";
import { capitalize, formatBytes, formatCount, plural } from "../../lib/format";
import { useLoad } from "../../lib/hooks";
import type { ObjectId } from "../../s3/object";

const CHUNKS_PER_PAGE = 4;
// Each request queries the nodes that hold shards.
const POLL_MS = 5000;

type Chunk = Schema<"ChunkPlacement">;

function State({ state }: { state: string }) {
  return state === "node_down" ? (
    <Badge tone="danger" icon="error">
      Node down
    </Badge>
  ) : (
    <StateBadge state={state} />
  );
}

const NODE_COLUMNS: Column<{ node: string; zone: string }>[] = [
  { header: "Node", cell: ({ node }) => <Name value={node} /> },
  { header: "Zone", cell: ({ zone }) => <Name value={zone || "–"} /> },
];
const STATE_COLUMN: Column<{ state: string }> = { header: "State", cell: ({ state }) => <State state={state} /> };
const SHARD_COLUMNS: Column<Schema<"ShardPlacement">>[] = [
  { header: "Shard", cell: ({ role, index }) => <span class="nowrap">{`${index} · ${capitalize(role)}`}</span> },
  ...NODE_COLUMNS,
  { header: "Drive", cell: ({ drive }) => <code>{drive === undefined ? "–" : <Name value={drive} />}</code> },
  STATE_COLUMN,
];

function redundancyOf(chunk: Chunk): { tone: Tone; text: string } {
  const spare = chunk.shards_to_spare;
  if (spare < 0) return { tone: "danger", text: "Unreadable" };
  if (spare === 0) return { tone: "warning", text: "Readable, no shard to spare" };
  const isIntact = chunk.shards.every(({ state }) => state === "ok" || state === "empty");
  return { tone: isIntact ? "success" : "warning", text: `Readable, ${plural(spare, "shard")} to spare` };
}

export function Placement({ id }: { id: ObjectId }) {
  const [first, setFirst] = useState(0);
  const body = { key: id.key, version_id: id.versionId, first_chunk: first, limit: CHUNKS_PER_PAGE };
  const placement = useLoad(
    (signal) => api.post("/v1/buckets/{name}/placement", { path: { name: id.bucket }, body, signal }),
    [id, first],
    { pollMs: POLL_MS },
  );
  return (
    <Loaded resource={placement}>
      {({ chunks, chunk_count: count, inline_bytes: inlineBytes, metadata_replicas: replicas }) => (
        <>
          <ErrorNotice error={placement.error} />
          {count === 0 && (
            <Notice>This object is small enough to be stored in the metadata, so it has no shards.</Notice>
          )}
          {count > CHUNKS_PER_PAGE && <Pager first={first} count={count} onChange={setFirst} />}
          {chunks.map((chunk) => (
            <ChunkCard key={chunk.index} chunk={chunk} count={count} />
          ))}
          <Card
            flush
            title="Metadata replicas"
            description={`These nodes store the object's record${inlineBytes > 0 ? ` and ${formatBytes(inlineBytes)} of its data` : ""}.`}
          >
            <Table
              dense
              label="Metadata replicas"
              columns={[...NODE_COLUMNS, STATE_COLUMN]}
              rows={replicas}
              rowKey={({ node }) => node}
            />
          </Card>
        </>
      )}
    </Loaded>
  );
}

function ChunkCard({ chunk, count }: { chunk: Chunk; count: number }) {
  const { tone, text } = redundancyOf(chunk);
  const title = `Chunk ${formatCount(chunk.index + 1)} of ${formatCount(count)}`;
  const facts = [
    `${formatBytes(chunk.size_bytes)} at offset ${formatBytes(chunk.offset)}`,
    chunk.part > 0 && `part ${chunk.part}`,
    `coding scheme ${chunk.rs}`,
  ];
  return (
    <Card
      flush
      title={title}
      description={facts.filter(Boolean).join(" · ")}
      actions={<Badge tone={tone}>{text}</Badge>}
    >
      <Table
        dense
        label={`Shards of ${title.toLowerCase()}`}
        columns={SHARD_COLUMNS}
        rows={chunk.shards}
        rowKey={({ index, node }) => `${index} ${node}`}
      />
    </Card>
  );
}

function Pager({ first, count, onChange }: { first: number; count: number; onChange: (first: number) => void }) {
  const end = Math.min(first + CHUNKS_PER_PAGE, count);
  return (
    <div class="row spread">
      <p class="hint">
        Chunks {formatCount(first + 1)} to {formatCount(end)} of {formatCount(count)}
      </p>
      <div class="row">
        <Button
          small
          icon="chevronLeft"
          label="Previous chunks"
          disabled={first === 0}
          onClick={() => onChange(first - CHUNKS_PER_PAGE)}
        />
        <Button small icon="chevronRight" label="Next chunks" disabled={end === count} onClick={() => onChange(end)} />
      </div>
    </div>
  );
}
