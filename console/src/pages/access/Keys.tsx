import { useState } from "preact/hooks";
import { api } from "../../api/client";
import { can, currentUser } from "../../api/session";
import {
  Badge,
  Button,
  Card,
  Dialog,
  Empty,
  formatPolicy,
  Loaded,
  LoadedTable,
  Name,
  NameLink,
  Page,
  PolicyEditor,
  StateBadge,
  toast,
  toastError,
  type Column,
} from "../../components";
import { formatAge, formatTime, plural } from "../../lib/format";
import { useAction, useLoad, type Resource } from "../../lib/hooks";
import {
  canCreateLimitedKey,
  canListAllKeys,
  canReadLimit,
  createKeyWith,
  fetchLimit,
  isExpired,
  isKeyUser,
  listAccountKeys,
  listUserKeys,
  ownUser,
  type CreatedKey,
  type Key,
} from "./accessKeys";
import { CreateKeyDialog } from "./CreateKeyDialog";
import { DeleteKeyDialog } from "./DeleteKeyDialog";
import { EditGrantsDialog } from "./EditGrantsDialog";
import { describeLimit, STANDBY_ACCESS } from "./grants";
import { iam } from "./iam";
import { DisableKeyDialog, LAST_USE_HINT } from "./KeyUse";
import { NewKeyDialog } from "./NewKeyDialog";
import { TestKeyDialog } from "./PolicyTester";
import { entityHref, SearchableTable } from "./shared";

export function KeysPage() {
  const showsAll = canListAllKeys();
  const keys = useLoad((signal) => (showsAll ? listAccountKeys(signal) : listUserKeys(ownUser(), signal)), [showsAll]);
  const [isCreating, setIsCreating] = useState(false);
  const { actions, dialogs } = useKeyActions(keys, keys.reload);
  const close = (): void => {
    setIsCreating(false);
    keys.reload();
  };
  return (
    <Page
      title="Access keys"
      description={`${showsAll ? "The credentials of all users" : "Your credentials"}, for S3 clients and this console.`}
      actions={
        currentUser().type !== "role" &&
        can("iam:CreateAccessKey") && (
          <Button variant="primary" icon="plus" onClick={() => setIsCreating(true)}>
            Create access key
          </Button>
        )
      }
    >
      <Loaded resource={keys}>
        {(rows) =>
          rows.length === 0 ? (
            <Card flush>
              <Empty icon="key" title="No access keys yet">
                S3 clients such as rclone need a key.
              </Empty>
            </Card>
          ) : (
            <SearchableTable
              label="Access keys"
              rows={rows}
              columns={[KEY_COLUMN, ...(showsAll ? [OWNER_COLUMN] : []), ...detailColumns(rows), actions]}
              rowKey={({ id }) => id}
              searchText={({ id, user = "root", details }) => [id, user, details?.description].join("\n")}
            />
          )
        }
      </Loaded>
      {isCreating && <CreateKeyDialog onClose={close} />}
      {dialogs}
    </Page>
  );
}

interface UserKeysProps {
  user: string;
  keys: Resource<Key[]>;
  onChange: () => void;
}

export function UserKeys({ user, keys, onChange }: UserKeysProps) {
  const [isCreating, setIsCreating] = useState(false);
  const [created, setCreated] = useState<CreatedKey>();
  const { actions, dialogs } = useKeyActions(keys, onChange);
  const model =
    keys.data?.find(({ details }) => details?.hasLimit) ?? keys.data?.find(({ details }) => details?.expiresMs);
  // A generated user stands for its one key, so a further key is a successor and needs no settings.
  const isSole = isKeyUser(user) && keys.data?.length === 1 && canCreateLimitedKey();
  const original = isSole && model?.details?.hasLimit && !isExpired(model) ? model : undefined;
  const copy = useAction(async (key: Key) => {
    const settings = { user, description: key.details?.description, expires_ms: key.details?.expiresMs };
    await fetchLimit(key)
      .then((policy) => createKeyWith({ ...settings, policy }))
      .then(setCreated, toastError);
  });
  const close = (): void => {
    setIsCreating(false);
    setCreated(undefined);
    onChange();
  };
  return (
    <Card
      title="Access keys"
      description={original && "A new key gets the same limit, expiry and description."}
      flush
      actions={
        (keys.data ?? keys.error) &&
        can("iam:CreateAccessKey") && (
          <Button small busy={copy.busy} onClick={() => (original ? copy.run(original) : setIsCreating(true))}>
            Create access key
          </Button>
        )
      }
    >
      <LoadedTable
        label="Access keys"
        resource={keys}
        columns={[KEY_COLUMN, ...DETAIL_COLUMNS, actions]}
        rowKey={({ id }) => id}
        empty="The user has no access key."
      />
      {isCreating && <CreateKeyDialog user={user} model={model} onClose={close} />}
      {created && <NewKeyDialog accessKey={created} onClose={close} />}
      {dialogs}
    </Card>
  );
}

const UNKNOWN = (
  <span class="muted" title="Your policies do not allow predastore:ListUserKeys.">
    Unknown
  </span>
);

const KEY_COLUMN: Column<Key> = {
  header: "Key",
  cell: ({ id, createdMs, details }) => (
    <div class="key-name">
      {details?.description && (
        <p class="strong">
          <Name value={details.description} />
        </p>
      )}
      <code>
        <Name value={id} />
      </code>
      {createdMs > 0 && <p class="hint">Created {formatTime(createdMs).slice(0, 10)}</p>}
      {details && (
        <p class="hint" title={LAST_USE_HINT}>
          {details.lastUsedMs === undefined ? "No use recorded" : `Last used ${formatAge(details.lastUsedMs)}`}
        </p>
      )}
      {details?.isCopied && <Badge tone="info">Copied from the source</Badge>}
    </div>
  ),
};

const OWNER_COLUMN: Column<Key> = {
  header: "Owner",
  cell: ({ id, user, details }) => {
    if (user === undefined) return "Root user";
    // The generated name only repeats a key's id.
    const name = isKeyUser(user) && (user.endsWith(id) || details?.hasLimit) ? "Generated user" : user;
    return (
      <div class="key-owner" title={user}>
        {can("iam:ListUsers") ? <NameLink value={name} href={entityHref("User", user)} /> : <Name value={name} />}
      </div>
    );
  },
};

const DETAIL_COLUMNS: Column<Key>[] = [
  { header: "Limit", cell: (key) => <Limit accessKey={key} /> },
  {
    header: "Expires",
    cell: ({ details }) => (!details ? UNKNOWN : details.expiresMs ? formatTime(details.expiresMs) : "Never"),
  },
  {
    header: "State",
    cell: (key) => <StateBadge state={stateOf(key)} />,
  },
];

/** A person usually may not read a key's settings, and needs to know when the key ends. */
function detailColumns(keys: Key[]): Column<Key>[] {
  const days = currentUser().key_days;
  if (days === undefined || keys.some(({ details }) => details)) return DETAIL_COLUMNS;
  return [
    { header: "Works for at most", cell: () => `${plural(days, "day")} after your last sign-in` },
    ...DETAIL_COLUMNS.slice(-1),
  ];
}

function stateOf(key: Key): string {
  if (isExpired(key)) return "expired";
  if (!key.isActive) return "disabled";
  return key.details?.isOwnerDisabled ? "suspended" : "enabled";
}

function Limit({ accessKey: key }: { accessKey: Key }) {
  const policy = canReadLimit(key) ? key.details?.policy : undefined;
  const [isOpen, setIsOpen] = useState(false);
  if (!key.details) return UNKNOWN;
  if (key.details.isStandby)
    return (
      <>
        <Badge tone="warning">Standby key</Badge>
        <p class="hint">{STANDBY_ACCESS}</p>
      </>
    );
  if (!key.details.hasLimit) return <>No limit</>;
  if (policy === undefined) return <>Limited by a key policy</>;
  return (
    <>
      <button class="link-button" title="Show the key policy" onClick={() => setIsOpen(true)}>
        <Name value={describeLimit(policy)} />
      </button>
      {isOpen && (
        <Dialog wide title={`Limit of ${key.id}`} onClose={() => setIsOpen(false)}>
          <p>The key may do only what both this policy and the permissions of its owner allow.</p>
          <PolicyEditor label="Key policy" value={formatPolicy(policy)} />
        </Dialog>
      )}
    </>
  );
}

function EditKeyDialog({ accessKey: key, onClose }: { accessKey: Key; onClose: () => void }) {
  const scope = isKeyUser(key.user)
    ? "The change also applies to its generated user."
    : "It can never do more than its user.";
  return (
    <EditGrantsDialog
      name={key.id}
      note={`The key keeps its secret, and is limited to the following. ${scope}`}
      command={["predastore", "key", "set", key.id]}
      load={() => fetchLimit(key)}
      store={(policy) => api.post("/v1/keys/{id}/permissions", { path: { id: key.id }, body: { policy } })}
      onClose={onClose}
    />
  );
}

type Verb = "Test" | "Edit" | "Replace" | "Disable" | "Delete";

async function setActive({ id, user }: Key, isActive: boolean): Promise<void> {
  await iam("UpdateAccessKey", { UserName: user, AccessKeyId: id, Status: isActive ? "Active" : "Inactive" });
  toast(`${isActive ? "Enabled" : "Disabled"} ${id}`);
}

/** The column with the buttons of each key, and the dialog that they have opened. */
function useKeyActions(keys: Resource<Key[]>, onChange: () => void) {
  const [open, setOpen] = useState<{ verb: Verb; key: Key }>();
  const enable = useAction((key: Key) => setActive(key, true).catch(toastError).then(onChange));
  const cell = (key: Key) => {
    const button = (verb: string, onClick: () => void) => (
      <Button small label={`${verb} ${key.id}`} onClick={onClick}>
        {verb}
      </Button>
    );
    const opener = (verb: Verb) => () => setOpen({ verb, key });
    // Only the root user can change its keys.
    const may = (action: string) => can(action) && (key.user !== undefined || currentUser().type === "root");
    // Removing the session's key could lock the user out.
    const isInUse = key.id === currentUser().access_key_id;
    const mayToggle = !isInUse && !isExpired(key) && may("iam:UpdateAccessKey");
    return (
      <>
        {isInUse && <Badge tone="info">This session</Badge>}
        {mayToggle && (key.isActive ? button("Disable", opener("Disable")) : button("Enable", () => enable.run(key)))}
        {can("predastore:Explain") && button("Test", opener("Test"))}
        {!isInUse && key.user !== undefined && !key.details?.isCopied && can("predastore:SetKeyPermissions") && (
          <Button small icon="edit" label={`Edit ${key.id}`} onClick={opener("Edit")} />
        )}
        {may("iam:CreateAccessKey") && button("Replace", opener("Replace"))}
        {!isInUse && may("iam:DeleteAccessKey") && (
          <Button small icon="trash" label={`Delete ${key.id}`} onClick={opener("Delete")} />
        )}
      </>
    );
  };
  const onClose = (): void => {
    setOpen(undefined);
    onChange();
  };
  const isLast = keys.data?.filter(({ user }) => user === open?.key.user).length === 1;
  const dialogs = (
    <>
      {open?.verb === "Test" && <TestKeyDialog id={open.key.id} onClose={onClose} />}
      {open?.verb === "Edit" && <EditKeyDialog accessKey={open.key} onClose={onClose} />}
      {open?.verb === "Replace" && <CreateKeyDialog user={open.key.user} model={open.key} onClose={onClose} />}
      {open?.verb === "Disable" && (
        <DisableKeyDialog accessKey={open.key} onSubmit={() => setActive(open.key, false)} onClose={onClose} />
      )}
      {open?.verb === "Delete" && <DeleteKeyDialog accessKey={open.key} isLast={isLast} onClose={onClose} />}
    </>
  );
  return { actions: { header: "Actions", kind: "actions", cell } satisfies Column<Key>, dialogs };
}
