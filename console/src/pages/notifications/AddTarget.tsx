import { useState } from "preact/hooks";
import { api } from "../../api/client";
import { can, currentUser } from "../../api/session";
import {
  bindFields,
  Button,
  CodeBlock,
  Dialog,
  FormDialog,
  Notice,
  Select,
  TextArea,
  TextField,
  toast,
} from "../../components";

/** `isS3` selects a target for replication instead of events. */
export function AddTargetButton({ isS3 = false }: { isS3?: boolean }) {
  const [isOpen, setOpen] = useState(false);
  const [secret, setSecret] = useState<string>();
  if (!can("predastore:SetTarget")) return null;
  return (
    <>
      <Button icon="plus" onClick={() => setOpen(true)}>
        Add target
      </Button>
      {isOpen && <TargetDialog isS3={isS3} onAdd={setSecret} onClose={() => setOpen(false)} />}
      {secret && !isOpen && (
        <Dialog title="Target added" onClose={() => setSecret(undefined)}>
          <Notice tone="warning">Copy the secret now. It cannot be shown again.</Notice>
          <p>The webhook can use it to verify that events come from this cluster.</p>
          <CodeBlock title="Signing secret" text={secret} />
        </Dialog>
      )}
    </>
  );
}

const FORMATS = [
  { value: "aws", label: "AWS" },
  { value: "minio", label: "MinIO" },
] as const;
const EMPTY_FIELDS = { name: "", url: "", user: "", password: "", token: "", ca: "", accounts: "" };
const S3_URL_HINT = "https://HOST/BUCKET, or https://HOST/PREFIX* for several buckets. The buckets must exist.";
const EVENT_URL_HINT = "The https:// URL of a webhook, or a kafka://, nats://, amqp:// or redis:// URL.";

function TargetDialog(props: { isS3: boolean; onAdd: (signingSecret?: string) => void; onClose: () => void }) {
  const { isS3 } = props;
  const [fields, setFields] = useState({ ...EMPTY_FIELDS, accounts: currentUser().account_name });
  const [format, setFormat] = useState<(typeof FORMATS)[number]["value"]>("aws");
  const bind = bindFields(fields, setFields);
  const submit = async (): Promise<void> => {
    const url = fields.url.trim();
    if (isS3 && !/^(s3\+)?https?:\/\//.test(url)) throw new Error("The URL must start with https:// or http://.");
    const body = {
      url: isS3 ? url.replace(/^http/, "s3+http") : url,
      format: isS3 ? undefined : format,
      accounts: fields.accounts.split(/[\s,]+/).filter(Boolean),
      user: fields.user.trim() || undefined,
      password: fields.password || undefined,
      token: fields.token || undefined,
      ca: fields.ca || undefined,
      replace: false,
    };
    const target = await api.put("/v1/targets/{name}", { path: { name: fields.name }, body });
    toast(`Added the target ${target.name}. It has not been tested`);
    props.onAdd(target.signing_secret);
  };
  const secret = { type: "password", autocomplete: "new-password" } as const;
  return (
    <FormDialog wide title="Add target" submitLabel="Add target" onSubmit={submit} onClose={props.onClose}>
      <div class="columns">
        <TextField label="Name" required hint="Rules refer to the target by this name." {...bind("name")} />
        <TextField
          label="Accounts"
          required
          hint="Whose buckets may use it: names, or * for all."
          {...bind("accounts")}
        />
      </div>
      <TextField label="URL" required hint={isS3 ? S3_URL_HINT : EVENT_URL_HINT} {...bind("url")} />
      <div class="columns">
        <TextField label={isS3 ? "Access key ID" : "User (optional)"} required={isS3} {...bind("user")} />
        <TextField
          label={isS3 ? "Secret access key" : "Password (optional)"}
          required={isS3}
          {...secret}
          {...bind("password")}
        />
      </div>
      {!isS3 && (
        <div class="columns">
          <TextField
            label="Token (optional)"
            hint="An Authorization header, or a NATS token."
            {...secret}
            {...bind("token")}
          />
          <Select label="Event format" options={FORMATS} value={format} onChange={setFormat} />
        </div>
      )}
      <TextArea label="CA certificate (optional)" rows={3} hint="PEM, for a private CA." {...bind("ca")} />
      <p class="hint">
        For client certificates and delivery settings, use <code>predastore target create</code>.
      </p>
    </FormDialog>
  );
}
