import { useState } from "preact/hooks";
import { Button, Checkbox, Command, Dialog, ErrorNotice, TextField, toast, toastError } from "../../components";
import { toError, useAction } from "../../lib/hooks";
import { href, navigate } from "../../lib/router";
import { createBucket, putSetting } from "../../s3/settings";
import { INVALID_START, nameProblem } from "./bucketName";
import { s3api, versioningCommand } from "./commands";

const NAME_RULE = "Use 3 to 63 lowercase letters, digits, dots and hyphens. Start and end with a letter or digit.";

export function CreateBucketDialog({ existing, onClose }: { existing: string[]; onClose: () => void }) {
  const [name, setName] = useState("");
  const [isSubmitted, setSubmitted] = useState(false);
  const [wantsVersioning, setVersioning] = useState(false);
  const [hasLock, setLock] = useState(false);
  // Object Lock enables versioning by itself.
  const enablesVersioning = wantsVersioning && !hasLock;
  // In us-east-1, S3 reports success for a bucket that the caller already has.
  const problem = existing.includes(name) ? "A bucket with this name already exists." : nameProblem(name);
  // A name that further typing can make valid is not an error until it is submitted.
  const error = isSubmitted || existing.includes(name) || INVALID_START.test(name) ? problem : undefined;

  const create = useAction(async () => {
    setSubmitted(true);
    if (problem) return;
    await createBucket(name, hasLock);
    try {
      if (enablesVersioning) await putSetting(name, "versioning", { Status: "Enabled" });
      toast(`Bucket ${name} created`);
    } catch (thrown) {
      toastError(`Created bucket ${name}, but failed to enable versioning. ${toError(thrown).message}`);
    }
    navigate(href(["buckets", name]));
  });
  const shown = name || "NAME";
  const commands = [s3api("create-bucket", shown, hasLock && "--object-lock-enabled-for-bucket")];
  if (enablesVersioning) commands.push(versioningCommand(shown, "Enabled"));
  const footer = (
    <>
      <Button onClick={onClose}>Cancel</Button>
      <Button type="submit" variant="primary" busy={create.busy} disabled={error !== undefined}>
        Create bucket
      </Button>
    </>
  );
  return (
    <Dialog title="Create bucket" footer={footer} onSubmit={create.run} onEdit={create.clearError} onClose={onClose}>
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
      <ErrorNotice error={create.error} />
    </Dialog>
  );
}
