import { useRef, useState } from "preact/hooks";
import { api } from "../../api/client";
import { currentUser } from "../../api/session";
import { bindFields, Checkbox, Command, FormDialog, Loaded, Name, Notice, Select, TextField } from "../../components";
import { formatTime, plural } from "../../lib/format";
import { useLoad } from "../../lib/hooks";
import type { Words } from "../../lib/shell";
import "./access.css";
import {
  canCreateLimitedKey,
  canReadLimit,
  createKeyWith,
  fetchLimit,
  isExpired,
  isKeyUser,
  type CreatedKey,
  type Key,
} from "./accessKeys";
import { asFolder, describeLimit, folderProblem, grantPolicy, STANDBY_POLICY } from "./grants";
import { createKey, iamCommand } from "./iam";
import { NewKeyDialog } from "./NewKeyDialog";

interface Props {
  /** The buckets that are selected at first. */
  buckets?: string[];
  /** The owner. Without it, the server generates a user, or a session that cannot set limits gets an own key. */
  user?: string;
  /** The key whose settings the new key starts with. */
  model?: Key;
  onCreate?: (key: CreatedKey) => void;
  onClose: () => void;
}

type FormProps = Props & { onCreate: (key: CreatedKey) => void };

/** Creates a key, and then shows its secret. */
export function CreateKeyDialog(props: Props) {
  const [created, setCreated] = useState<CreatedKey>();
  // The form closes itself after it has created the key, before this component renders again.
  const hasKey = useRef(false);
  if (created) return <NewKeyDialog accessKey={created} onClose={props.onClose} />;
  const onCreate = (key: CreatedKey): void => {
    hasKey.current = true;
    setCreated(key);
    props.onCreate?.(key);
  };
  const onClose = (): void => {
    if (!hasKey.current) props.onClose();
  };
  const Form = canCreateLimitedKey() ? KeyForm : InheritingKeyForm;
  return <Form {...props} onCreate={onCreate} onClose={onClose} />;
}

const TITLE = "Create access key";
const DAY_MS = 86_400_000;
const LIFETIMES_DAYS = [1, 7, 30, 90, 365];

interface Values {
  description: string;
  /** `same` keeps the limit of the model. `unlimited` and `root` set no key policy. */
  access: "read" | "read-write" | "same" | "unlimited" | "root" | "standby";
  buckets: string[];
  folder: string;
  /** `never`, `same`, `date`, or a number of days. */
  expiry: string;
  date: string;
}

function initialValues({ buckets = [], user, model }: Props): Values {
  const { description = "", expiresMs = 0, hasLimit = false } = model?.details ?? {};
  let access: Values["access"] = user === undefined && !model ? "read" : "unlimited";
  if (model?.details?.isStandby) access = "standby";
  else if (model && hasLimit) access = canReadLimit(model) ? "same" : "read";
  else if (model && user === undefined) access = "root";
  // The successor of an expired key needs a new date, so that it does not become permanent by default.
  const expiry = model && isExpired(model) ? "date" : expiresMs ? "same" : "never";
  return { description, access, buckets, expiry, folder: "", date: "" };
}

/** 0 is never, and NaN is an incomplete date. */
function expiryMs({ expiry, date }: Values, model: Key | undefined): number {
  if (expiry === "never") return 0;
  if (expiry === "same") return model?.details?.expiresMs ?? NaN;
  return expiry === "date" ? new Date(date).getTime() : Date.now() + Number(expiry) * DAY_MS;
}

const usesBuckets = ({ access }: Values): boolean => access === "read" || access === "read-write";

const usesFolder = (values: Values): boolean => usesBuckets(values) && !values.buckets.includes("*");
const folderOf = (values: Values): string => (usesFolder(values) ? asFolder(values.folder) : "");

function keyCommand(values: Values, { user, model }: Props): Words {
  const { access, description, expiry } = values;
  const ms = expiryMs(values, model);
  const date = Number.isNaN(ms) ? "DATE" : new Date(ms).toISOString().replace(/\.\d+/, "");
  const buckets = values.buckets.length > 0 ? values.buckets : ["BUCKET"];
  return [
    ["predastore", "key", "create"],
    user !== undefined && ["--user", user],
    access === "root" && "--root",
    access === "standby" && "--standby",
    access === "same" && ["--policy", "policy.json"],
    usesBuckets(values) &&
      buckets.map((bucket) => [`--${access}`, folderOf(values) ? `${bucket}/${folderOf(values)}` : bucket]),
    expiry !== "never" && ["--expires", Number(expiry) ? `${expiry}d` : date],
    description !== "" && ["--description", description],
  ];
}

function KeyForm(props: FormProps) {
  const { user, model, onCreate, onClose } = props;
  const [values, setValues] = useState(() => initialValues(props));
  const bind = bindFields(values, setValues);
  const { access, description, buckets } = values;
  const submit = async (): Promise<void> => {
    const expires_ms = expiryMs(values, model);
    if (values.expiry !== "never" && !(expires_ms > Date.now())) throw new Error("Enter an expiry in the future.");
    const scopes = buckets.map((bucket) => `${bucket}/${folderOf(values)}*`);
    let policy = usesBuckets(values) ? JSON.stringify(grantPolicy(scopes, access === "read-write")) : undefined;
    if (model && access === "same") policy = await fetchLimit(model);
    if (access === "standby") policy = STANDBY_POLICY;
    const root = access === "root" || access === "standby" || undefined;
    onCreate(await createKeyWith({ description, user, root, policy, expires_ms }));
  };
  const expiries = [
    { value: "never", label: "Never" },
    ...(model?.details?.expiresMs && !isExpired(model)
      ? [{ value: "same", label: `Unchanged: ${formatTime(model.details.expiresMs)}` }]
      : []),
    ...LIFETIMES_DAYS.map((days) => ({ value: String(days), label: `In ${plural(days, "day")}` })),
    { value: "date", label: "On a date" },
  ];
  return (
    <FormDialog
      title={user === undefined ? TITLE : `${TITLE} for ${user}`}
      submitLabel="Create key"
      disabled={(usesBuckets(values) && buckets.length === 0) || folderProblem(folderOf(values)) !== undefined}
      onSubmit={submit}
      onClose={onClose}
    >
      {model && (
        <p>
          The new key starts with the settings of <code>{model.id}</code>, which is not changed. To replace it, give its
          clients the new key and then delete it.
        </p>
      )}
      <TextField label="Description" placeholder="Who or what uses the key" maxLength={256} {...bind("description")} />
      <AccessField user={user} model={model} {...bind("access")} />
      {usesBuckets(values) && <BucketChoice offered={props.buckets ?? []} {...bind("buckets")} />}
      {usesFolder(values) && (
        <TextField
          label="Folder"
          placeholder="The entire bucket"
          hint="Optional, such as backups/db/."
          error={folderProblem(values.folder)}
          {...bind("folder")}
        />
      )}
      <div class="columns">
        <Select label="Expires" options={expiries} {...bind("expiry")} />
        {values.expiry === "date" && <TextField label="Local time" type="datetime-local" required {...bind("date")} />}
      </div>
      <Command words={keyCommand(values, props)} />
    </FormDialog>
  );
}

interface Bound<Value> {
  value: Value;
  onChange: (value: Value) => void;
}

function AccessField({ user, model, ...bound }: Pick<Props, "user" | "model"> & Bound<Values["access"]>) {
  const limited = model?.details?.hasLimit ? model : undefined;
  const canKeep = limited !== undefined && canReadLimit(limited);
  const limit = limited?.details?.policy;
  const options: { value: Values["access"]; label: string }[] = [
    { value: "read", label: "Read selected buckets" },
    { value: "read-write", label: "Read and write selected buckets" },
    { value: "unlimited", label: user === undefined ? "Full access to S3" : "All permissions of the user" },
  ];
  if (canKeep) options.unshift({ value: "same", label: "Keep the limit" });
  if (user === undefined)
    options.push(
      { value: "root", label: "Root: S3, users and the cluster" },
      { value: "standby", label: "Standby: copy this cluster" },
    );
  const withinUser = user === undefined ? "" : " The user's policies must allow this too.";
  const hints = {
    read: `List and download objects.${withinUser}`,
    "read-write": `List, download, upload and delete objects.${withinUser}`,
    same: limit && <Name value={describeLimit(limit)} />,
    unlimited: undefined,
    root: undefined,
    standby: "For predastore standby start at the other site.",
  };
  return (
    <>
      <Select label="Access" options={options} hint={hints[bound.value]} {...bound} />
      {bound.value === "standby" && (
        <Notice tone="warning">This key can read every bucket and the secrets of all keys, in all accounts.</Notice>
      )}
      {limited && !isKeyUser(user) && bound.value !== (limited.details?.isStandby ? "standby" : "same") && (
        <Notice tone="warning">
          The new key does not keep the limit of <code>{limited.id}</code>.
        </Notice>
      )}
      {user === undefined && (bound.value === "unlimited" || bound.value === "root") && (
        <Notice tone="warning">
          This key can read and delete every bucket
          {bound.value === "root" && ", and manage users and the cluster"}.
        </Notice>
      )}
    </>
  );
}

function BucketChoice({ offered, value, onChange }: { offered: string[] } & Bound<string[]>) {
  const list = useLoad((signal) => api.get("/v1/browse", { signal }), []);
  const isAll = value.includes("*");
  const toggle = (name: string) => (isOn: boolean) =>
    onChange(isOn ? [...value, name] : value.filter((each) => each !== name));
  return (
    <fieldset>
      <legend>Buckets</legend>
      <div class="bucket-choice">
        <Checkbox
          label="All buckets, including future ones"
          value={isAll}
          onChange={(isOn) => onChange(isOn ? ["*"] : [])}
        />
        {!isAll && (
          <Loaded resource={list}>
            {({ buckets }) =>
              [...new Set([...offered, ...buckets.map(({ name }) => name)])].map((name) => (
                <Checkbox key={name} label={name} value={value.includes(name)} onChange={toggle(name)} />
              ))
            }
          </Loaded>
        )}
      </div>
    </fieldset>
  );
}

/** IAM's CreateAccessKey has no settings: the key inherits the limit and expiry of the session's key. */
function InheritingKeyForm({ user, model, buckets, onCreate, onClose }: FormProps) {
  const { key_days: days, name } = currentUser();
  const isPersonal = days !== undefined && (user ?? name) === name;
  const isOwnKey = model?.id === currentUser().access_key_id;
  return (
    <FormDialog
      title={TITLE}
      submitLabel="Create key"
      onSubmit={() => createKey(user).then(onCreate)}
      onClose={onClose}
    >
      <p>
        The new key has the permissions of <Name value={user ?? name} />.
        {currentUser().access_key_id !== undefined &&
          " It inherits any limit or expiry of the key with which you signed in."}
      </p>
      {isPersonal && (
        <Notice title="This is a personal key">
          It works for {plural(days, "day")} after your last sign-in through single sign-on, and again after your next
          one. An application needs its own user.
        </Notice>
      )}
      {model && !isOwnKey && !isKeyUser(user) && (
        <Notice tone="warning">
          The new key does not keep any limit or expiry of <code>{model.id}</code>.
        </Notice>
      )}
      {buckets && <Notice tone="warning">The new key is not limited to {buckets.join(", ")}.</Notice>}
      {!isPersonal && (
        <>
          {" "}
          <p class="hint">
            To limit a key to some buckets, create a user for them under Users. For an expiry and a description, an
            operator can run <code>predastore key create --account {currentUser().account_id}</code>.
          </p>
          <Command words={iamCommand("CreateAccessKey", { UserName: user })} />
        </>
      )}
    </FormDialog>
  );
}
