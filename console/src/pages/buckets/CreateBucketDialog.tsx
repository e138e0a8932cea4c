import { useState } from "preact/hooks";
import { Checkbox, Command, FormDialog, TextField, toast, toastError } from "../../components";
import { toError } from "../../lib/hooks";
import { href, navigate } from "../../lib/router";
import { createBucket, putSetting } from "../../s3/settings";
import { s3api, versioningCommand } from "./commands";

const NAME_RULE = "Use 3 to 63 lowercase letters, digits, dots and hyphens. Start and end with a letter or digit.";

export function CreateBucketDialog({ existing, onClose }: { existing: string[]; onClose: () => void }) {
  const [name, setName] = useState("");
  const [wantsVersioning, setVersioning] = useState(false);
  const [hasLock, setLock] = useState(false);
  // Object Lock enables versioning by itself.
  const enablesVersioning = wantsVersioning && !hasLock;
  // In us-east-1, S3 reports success for a bucket that the caller already has.
  const error = existing.includes(name)
    ? "A bucket with this name already exists."
    : /[^a-z0-9.-]|^[.-]/.test(name)
      ? NAME_RULE
      : undefined;

  const create = async (): Promise<void> => {
    await createBucket(name, hasLock);
    try {
      if (enablesVersioning) await putSetting(name, "versioning", { Status: "Enabled" });
      toast(`Bucket ${name} created`);
    } catch (thrown) {
      toastError(`Created bucket ${name}, but failed to enable versioning. ${toError(thrown).message}`);
    }
    navigate(href(["buckets", name]));
  };
  const shown = name || "NAME";
  const commands = [s3api("create-bucket", shown, hasLock && "--object-lock-enabled-for-bucket")];
  if (enablesVersioning) commands.push(versioningCommand(shown, "Enabled"));
  return (
    <FormDialog
      title="Create bucket"
      submitLabel="Create bucket"
      disabled={error !== undefined}
      onSubmit={create}
      onClose={onClose}
    >
      <TextField
        label="Bucket name"
        required
        autofocus
        maxLength={63}
        hint={NAME_RULE}
        error={error}
        value={name}
        onChange={setName}
      />
      <Checkbox
        label="Versioning"
        hint="Keep overwritten and deleted objects as earlier versions."
        disabled={hasLock}
        value={wantsVersioning || hasLock}
        onChange={setVersioning}
      />
      <Checkbox
        label="Object Lock"
        hint="Allow versions to be protected from deletion. It cannot be disabled later."
        value={hasLock}
        onChange={setLock}
      />
      <Command lines={commands} />
    </FormDialog>
  );
}
