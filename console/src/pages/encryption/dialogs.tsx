import { useState } from "preact/hooks";
import { api } from "../../api/client";
import { Command, FormDialog, TextField } from "../../components";

interface DialogProps {
  onChange: () => void;
  onClose: () => void;
}

/** The first key of an upgraded cluster is always called `default`. */
export function CreateKeyDialog({ isFirst, onChange, onClose }: DialogProps & { isFirst: boolean }) {
  const [name, setName] = useState(isFirst ? "default" : "");
  return (
    <FormDialog
      title="Create master key"
      submitLabel="Create key"
      disabled={!name}
      onSubmit={() => api.post("/v1/kms/keys", { body: { name } }).then(onChange)}
      onClose={onClose}
    >
      <TextField
        label="Name"
        hint="Clients use the name as the KMS key id. A master key cannot be deleted."
        autofocus
        readOnly={isFirst}
        value={name}
        onChange={setName}
      />
      <Command words={["predastore", "kms", isFirst ? "init" : ["key", "create", name || "NAME"]]} />
    </FormDialog>
  );
}

export function RotateDialog({ name, onChange, onClose }: DialogProps & { name: string }) {
  return (
    <FormDialog
      title={`Rotate master key ${name}?`}
      submitLabel="Rotate key"
      onSubmit={() => api.post("/v1/kms/rotate", { body: { name } }).then(onChange)}
      onClose={onClose}
    >
      <p>
        A job rewraps the bucket keys with a new version. Objects are not rewritten, and clients are not interrupted. A
        saved recovery secret also restores the new version, unless the key is in Vault.
      </p>
      <Command words={["predastore", "kms", "rotate", name]} />
    </FormDialog>
  );
}

export function DefaultDialog({ turnsOn, onChange, onClose }: DialogProps & { turnsOn: boolean }) {
  const setting = turnsOn ? "on" : "off";
  return (
    <FormDialog
      title={`Turn ${setting} encryption for all buckets?`}
      submitLabel={`Turn ${setting}`}
      danger={!turnsOn}
      onSubmit={() => api.post("/v1/cluster", { body: { encryption: turnsOn } }).then(onChange)}
      onClose={onClose}
    >
      <p>
        {turnsOn
          ? "New objects use SSE-S3, unless their bucket or request selects another mode. They are not compressed."
          : "New objects are stored unencrypted, unless their bucket or request selects encryption."}{" "}
        Existing objects do not change.
      </p>
      <Command words={["predastore", "cluster", "set", "--encryption", setting]} />
    </FormDialog>
  );
}
