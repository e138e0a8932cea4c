import { useRef, useState } from "preact/hooks";
import { api } from "../../api/client";
import { can, currentUser } from "../../api/session";
import {
  Badge,
  Button,
  Card,
  Checkbox,
  Command,
  Empty,
  FormDialog,
  Loaded,
  Loading,
  Name,
  NameLink,
  Page,
  Select,
  Tabs,
  TextField,
  toast,
  type Column,
} from "../../components";
import { formatTime } from "../../lib/format";
import { useLoad } from "../../lib/hooks";
import { navigate, useRoute } from "../../lib/router";
import { canListAllKeys, isKeyUser, limitedKeyUsers, listAccountKeys } from "./accessKeys";
import { EntityPage } from "./EntityPage";
import { createKey, iam, iamCommand, listEntities, listPolicies, type Entity, type Kind, type NewKey } from "./iam";
import { NewKeyDialog } from "./NewKeyDialog";
import { BY_NAME, entityHref, entityListHref, NAME_HINT, SearchableTable, type Request } from "./shared";

const TABS = [
  { id: "User", label: "Users" },
  { id: "Group", label: "Groups" },
] as const;

export function UsersPage() {
  const [, segment, name] = useRoute().path;
  const kind: Kind = segment === "group" ? "Group" : "User";
  return name === undefined ? <EntityList kind={kind} /> : <EntityPage key={kind + name} kind={kind} name={name} />;
}

function EntityList({ kind }: { kind: Kind }) {
  const entities = useLoad((signal) => listEntities(kind, signal), [kind]);
  const [isCreating, setIsCreating] = useState(false);
  const noun = kind.toLowerCase();
  const create = can(`iam:Create${kind}`) && (
    <Button variant="primary" icon="plus" onClick={() => setIsCreating(true)}>
      Create {noun}
    </Button>
  );
  const [secret, setSecret] = useState<{ name: string; key: NewKey }>();
  const onCreate = (name: string, key?: NewKey): void => {
    toast(`Created the ${noun} ${name}`);
    if (key) setSecret({ name, key });
    else navigate(entityHref(kind, name));
  };
  const close = (): void => {
    setIsCreating(false);
    entities.reload();
  };
  return (
    <Page
      title="Users"
      description="Identities for people and applications, with their keys and permissions."
      actions={create}
    >
      <Tabs label="Kind" tabs={TABS} value={kind} onChange={(id) => navigate(entityListHref(id), { replace: true })}>
        <Loaded resource={entities}>
          {(rows) => (kind === "User" ? <UserTable users={rows} /> : <EntityTable kind={kind} rows={rows} />)}
        </Loaded>
      </Tabs>
      {isCreating && <CreateDialog kind={kind} onCreate={onCreate} onClose={close} />}
      {secret && !isCreating && (
        <NewKeyDialog accessKey={secret.key} onClose={() => navigate(entityHref(kind, secret.name))} />
      )}
    </Page>
  );
}

/** A generated user only stands for its key, which the page Access keys lists. */
function UserTable({ users }: { users: Entity[] }) {
  const [showsAll, setShowsAll] = useState(false);
  const needsKeys = canListAllKeys() && users.some(({ name }) => isKeyUser(name));
  const { data: keys, error } = useLoad(needsKeys ? listAccountKeys : null, []);
  if (needsKeys && !keys && !error) return <Loading />;
  const hidden = limitedKeyUsers(keys);
  const named = users.filter(({ name }) => !hidden.has(name));
  const descriptions = new Map(keys?.map(({ user = "", details }) => [user, details?.description]));
  return (
    <div class="stack">
      <EntityTable kind="User" rows={showsAll ? users : named} descriptions={descriptions} />
      {named.length < users.length && (
        <Checkbox
          label={`Show users that were generated for limited keys (${users.length - named.length})`}
          value={showsAll}
          onChange={setShowsAll}
        />
      )}
    </div>
  );
}

/** IAM does not know whether a user is disabled, or a person. */
async function listUserStates(signal: AbortSignal) {
  const path = { account: currentUser().account_id };
  const { entities } = await api.get("/v1/accounts/{account}/users", { path, signal });
  return new Map(entities.map((user) => [user.name, user]));
}

function EntityTable(props: { kind: Kind; rows: Entity[]; descriptions?: Map<string, string | undefined> }) {
  const { kind, rows, descriptions } = props;
  const states = useLoad(kind === "User" && can("predastore:ListUsers") ? listUserStates : null, []).data;
  if (rows.length === 0) {
    return (
      <Card flush>
        <Empty icon="users" title={`No ${kind.toLowerCase()}s yet`}>
          {kind === "User"
            ? "Create a user for each person or application, instead of sharing the root key."
            : "A group gives the same policies to all its members."}
        </Empty>
      </Card>
    );
  }
  const columns: Column<Entity>[] = [
    {
      header: "Name",
      cell: ({ name }) => (
        <div class="row">
          <NameLink value={name} href={entityHref(kind, name)} />
          {states?.get(name)?.person && <Badge icon="globe">Single sign-on</Badge>}
          {states?.get(name)?.disabled && <Badge tone="warning">Disabled</Badge>}
          {kind === "User" && isKeyUser(name) && (
            <>
              <Badge icon="key">Created for a key</Badge>
              <Name value={descriptions?.get(name) ?? ""} />
            </>
          )}
        </div>
      ),
    },
    {
      header: "ARN",
      cell: ({ arn }) => (
        <code class="muted">
          <Name value={arn} />
        </code>
      ),
    },
    { header: "Created", cell: ({ created }) => formatTime(created) },
  ];
  const summary = ({ created }: Entity) => `Created ${formatTime(created)}`;
  return <SearchableTable label={`${kind}s`} {...{ rows, columns, summary, ...BY_NAME }} />;
}

interface CreateProps {
  kind: Kind;
  onCreate: (name: string, key?: NewKey) => void;
  onClose: () => void;
}

function CreateDialog({ kind, onCreate, onClose }: CreateProps) {
  const [name, setName] = useState("");
  const [policy, setPolicy] = useState("");
  const mayHaveKey = kind === "User" && can("iam:CreateAccessKey");
  const [wantsKey, setWantsKey] = useState(mayHaveKey);

  const policies = useLoad(can(`iam:Attach${kind}Policy`) ? listPolicies : null, []).data;
  // If a later step fails, the next attempt must not create the entity again.
  const created = useRef<string | undefined>(undefined);

  const owner = { [`${kind}Name`]: name };
  const create: Request = { action: `Create${kind}`, parameters: owner };
  const attach: Request = { action: `Attach${kind}Policy`, parameters: { ...owner, PolicyArn: policy } };

  const submit = async (): Promise<void> => {
    if (created.current !== name) await iam(create.action, create.parameters);
    created.current = name;
    if (policy) await iam(attach.action, attach.parameters);
    onCreate(name, wantsKey ? await createKey(name) : undefined);
  };

  const title = `Create ${kind.toLowerCase()}`;
  const steps = [create, policy !== "" && attach, wantsKey && { action: "CreateAccessKey", parameters: owner }];
  return (
    <FormDialog title={title} submitLabel={title} onSubmit={submit} onClose={onClose}>
      <TextField label="Name" required hint={NAME_HINT} value={name} onChange={setName} />
      {policies && (
        <Select
          label="Policy"
          value={policy}
          onChange={setPolicy}
          options={[
            { value: "", label: "No permissions yet" },
            ...policies.map(({ arn, name }) => ({ value: arn, label: name })),
          ]}
        />
      )}
      {mayHaveKey && (
        <Checkbox
          label="Create an access key"
          hint="The user needs a key for S3 clients and for this console."
          value={wantsKey}
          onChange={setWantsKey}
        />
      )}
      <Command lines={steps.map((step) => (step ? iamCommand(step.action, step.parameters) : []))} />
    </FormDialog>
  );
}
