import { useState } from "preact/hooks";
import { api, type Schema } from "../../api/client";
import { can } from "../../api/session";
import {
  Badge,
  Button,
  Card,
  type Column,
  Empty,
  ErrorNotice,
  Loaded,
  Message,
  Name,
  Notice,
  Page,
  Progress,
  StateBadge,
  Table,
} from "../../components";
import { capitalize, formatCount, formatTime } from "../../lib/format";
import { POLL_MS, useLoad } from "../../lib/hooks";
import { CreateKeyDialog, DefaultDialog, RotateDialog } from "./dialogs";
import { RecoverySecret } from "./RecoverySecret";

type Status = Schema<"KmsStatus">;

const VERSION_COLUMNS: Column<Schema<"MasterKeyVersion">>[] = [
  { header: "Version", cell: (row) => row.version },
  {
    header: "State",
    cell: (row) => <Badge tone={row.state === "current" ? "success" : "neutral"}>{capitalize(row.state)}</Badge>,
  },
  { header: "Provider", cell: (row) => capitalize(row.provider) },
  { header: "Backed up", cell: (row) => (row.exported === undefined ? "–" : row.exported ? "Yes" : "No") },
  { header: "Created", cell: (row) => formatTime(row.created_ms) },
  { header: "Bucket keys", kind: "number", cell: (row) => formatCount(row.bucket_keys) },
];

function nodeState(node: Schema<"KmsNode">): string {
  if (!node.up) return "down";
  if (node.missing.length > 0) return "missing";
  return node.not_stored.length > 0 || (node.vault ?? "ok") !== "ok" ? "degraded" : "ok";
}

const NODE_COLUMNS: Column<Schema<"KmsNode">>[] = [
  { header: "Node", cell: (node) => <Name value={node.name} /> },
  { header: "Keys", cell: (node) => <StateBadge state={nodeState(node)} /> },
  { header: "Keyring", cell: (node) => <Name value={node.keyring + (node.read_only ? " (read-only)" : "")} /> },
];

export function EncryptionPage() {
  const status = useLoad((signal) => api.get("/v1/kms", { signal }), [], { pollMs: POLL_MS });
  const [isCreating, setCreating] = useState(false);
  const actions = status.data && can("predastore:CreateMasterKey") && (
    <Button variant="primary" icon="plus" onClick={() => setCreating(true)}>
      Create master key
    </Button>
  );
  return (
    <Page title="Encryption" description="Master keys for SSE-S3 and SSE-KMS." actions={actions}>
      <ErrorNotice error={status.data && status.error} />
      <Loaded resource={status}>{(data) => <KeyStatus status={data} onChange={status.reload} />}</Loaded>
      {isCreating && (
        <CreateKeyDialog
          isFirst={status.data?.keys.length === 0}
          onChange={status.reload}
          onClose={() => setCreating(false)}
        />
      )}
    </Page>
  );
}

function KeyStatus({ status, onChange }: { status: Status; onChange: () => void }) {
  if (status.keys.length === 0) {
    return (
      <Card flush>
        <Empty icon="lock" title="No master key">
          Create the default master key to use SSE-S3 and SSE-KMS.
        </Empty>
      </Card>
    );
  }
  return (
    <>
      {status.warnings.map((text) => (
        <Notice key={text} tone="warning">
          <Message text={text} />
        </Notice>
      ))}
      <ClusterDefault isOn={status.encryption} onChange={onChange} />
      {status.rotations.map((job) => (
        <Card key={job.id} title={`Rotation to ${job.argument}`} actions={<StateBadge state={job.state} />}>
          <Progress label={`Rotation to ${job.argument}`} percent={job.percent} tone="info" />
          {job.detail && <Message text={job.detail} />}
        </Card>
      ))}
      {status.keys.map((key) => (
        <MasterKey key={key.name} masterKey={key} onChange={onChange} />
      ))}
      <Card title="Nodes" flush>
        <Table label="Nodes" columns={NODE_COLUMNS} rows={status.nodes} rowKey={(node) => node.name} />
      </Card>
      <RecoverySecret status={status} />
    </>
  );
}

function ClusterDefault({ isOn, onChange }: { isOn: boolean; onChange: () => void }) {
  const [isChanging, setChanging] = useState(false);
  const actions = can("predastore:SetCluster") && (
    <Button small onClick={() => setChanging(true)}>
      {isOn ? "Turn off" : "Turn on"}
    </Button>
  );
  return (
    <Card
      title={
        <span class="row">
          Cluster default <Badge tone={isOn ? "success" : "neutral"}>{isOn ? "On" : "Off"}</Badge>
        </span>
      }
      actions={actions}
    >
      <p>
        {isOn
          ? "New objects in all buckets are encrypted."
          : "New objects are encrypted only if their bucket or request selects it."}
      </p>
      {isChanging && <DefaultDialog turnsOn={!isOn} onChange={onChange} onClose={() => setChanging(false)} />}
    </Card>
  );
}

function MasterKey({ masterKey, onChange }: { masterKey: Schema<"MasterKey">; onChange: () => void }) {
  const { name, versions } = masterKey;
  const [isRotating, setRotating] = useState(false);
  const actions = can("predastore:RotateMasterKey") && (
    <Button small icon="refresh" label={`Rotate ${name}`} onClick={() => setRotating(true)}>
      Rotate
    </Button>
  );
  return (
    <Card
      title={
        <>
          Master key{" "}
          <code class="chip">
            <Name value={name} />
          </code>
        </>
      }
      actions={actions}
      flush
    >
      <Table
        label={`Versions of ${name}`}
        columns={VERSION_COLUMNS}
        rows={[...versions].reverse()}
        rowKey={(row) => row.version}
      />
      {isRotating && <RotateDialog name={name} onChange={onChange} onClose={() => setRotating(false)} />}
    </Card>
  );
}
