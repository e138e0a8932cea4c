import { useState } from "preact/hooks";
import { can, currentUser } from "../../api/session";
import {
  Badge,
  Button,
  Card,
  CodeBlock,
  Dialog,
  LoadedTable,
  Notice,
  Page,
  StateBadge,
  toast,
  toastError,
  type Column,
} from "../../components";
import { formatTime } from "../../lib/format";
import { useAction, useLoad } from "../../lib/hooks";
import { shellQuote } from "../../lib/shell";
import { createKey, iam, listKeys, type AccessKey, type NewKey } from "./iam";
import { IamDialog } from "./shared";

export function KeysPage() {
  return (
    <Page title="My access keys" description="Credentials for S3 clients and for this console. Each key acts as you.">
      <Keys user={undefined} />
    </Page>
  );
}

/** The keys of a user, or the caller's own. */
export function Keys({ user }: { user: string | undefined }) {
  const keys = useLoad((signal) => listKeys(user, signal), [user]);
  const [created, setCreated] = useState<NewKey>();
  const [deleting, setDeleting] = useState<string>();
  const create = useAction(() => createKey(user).then(setCreated, toastError).then(keys.reload));
  const toggle = useAction(({ id, isActive }: AccessKey) =>
    iam("UpdateAccessKey", { UserName: user, AccessKeyId: id, Status: isActive ? "Inactive" : "Active" })
      .then(() => toast(`${isActive ? "Disabled" : "Enabled"} ${id}`), toastError)
      .then(keys.reload),
  );
  const actions = (key: AccessKey) => {
    // Removing the session's key could lock the user out.
    if (key.id === currentUser().access_key_id) return <Badge tone="info">Used by this session</Badge>;
    const verb = key.isActive ? "Disable" : "Enable";
    return (
      <>
        {can("iam:UpdateAccessKey") && (
          <Button small label={`${verb} ${key.id}`} onClick={() => toggle.run(key)}>
            {verb}
          </Button>
        )}
        {can("iam:DeleteAccessKey") && (
          <Button small icon="trash" label={`Delete ${key.id}`} onClick={() => setDeleting(key.id)} />
        )}
      </>
    );
  };
  const columns: Column<AccessKey>[] = [
    { header: "Access key ID", cell: ({ id }) => <code class="name">{id}</code> },
    { header: "State", cell: ({ isActive }) => <StateBadge state={isActive ? "enabled" : "disabled"} /> },
    { header: "Created", cell: ({ created }) => formatTime(created) },
    { header: "Actions", kind: "actions", cell: actions },
  ];
  const closeDeletion = (): void => {
    setDeleting(undefined);
    keys.reload();
  };
  return (
    <Card
      title="Access keys"
      flush
      actions={
        can("iam:CreateAccessKey") && (
          <Button small busy={create.busy} onClick={create.run}>
            Create access key
          </Button>
        )
      }
    >
      <LoadedTable
        label="Access keys"
        resource={keys}
        columns={columns}
        rowKey={({ id }) => id}
        empty="The user has no access key."
      />
      {created && <NewKeyDialog accessKey={created} onClose={() => setCreated(undefined)} />}
      {deleting !== undefined && <DeleteKeyDialog user={user} id={deleting} onClose={closeDeletion} />}
    </Card>
  );
}

function DeleteKeyDialog({ user, id, onClose }: { user: string | undefined; id: string; onClose: () => void }) {
  return (
    <IamDialog
      title="Delete access key"
      danger
      action="DeleteAccessKey"
      parameters={{ UserName: user, AccessKeyId: id }}
      done={`Deleted ${id}`}
      onClose={onClose}
    >
      <p>
        Clients, sessions and share links that use <code>{id}</code> stop working. This cannot be undone.
      </p>
    </IamDialog>
  );
}

export function NewKeyDialog({ accessKey: { id, secret }, onClose }: { accessKey: NewKey; onClose: () => void }) {
  const { s3_url, region } = currentUser();
  const variables = {
    AWS_ACCESS_KEY_ID: id,
    AWS_SECRET_ACCESS_KEY: secret,
    AWS_ENDPOINT_URL: s3_url,
    AWS_DEFAULT_REGION: region,
  };
  const exports = Object.entries(variables).map(([name, value]) => `export ${name}=${shellQuote(value)}`);
  return (
    <Dialog
      wide
      title="Access key created"
      onClose={onClose}
      footer={
        <Button variant="primary" onClick={onClose}>
          Done
        </Button>
      }
    >
      <Notice tone="warning">Copy the secret now. It cannot be shown again.</Notice>
      <CodeBlock title="Access key ID" text={id} />
      <CodeBlock title="Secret access key" text={secret} />
      <CodeBlock title="Environment variables" text={exports.join("\n")} />
    </Dialog>
  );
}
