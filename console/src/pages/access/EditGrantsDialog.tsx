// Edits the permissions that `--read`, `--write` and `--read-write` set, of a key, user or group.
import { useState } from "preact/hooks";
import { api } from "../../api/client";
import {
  Button,
  Command,
  formatPolicy,
  FormDialog,
  Loaded,
  PolicyEditor,
  Select,
  TextField,
  toast,
} from "../../components";
import { useLoad } from "../../lib/hooks";
import type { Words } from "../../lib/shell";
import "./access.css";
import { asFolder, folderProblem, parseGrants, policyOf } from "./grants";

const ACCESS = [
  { value: "read", label: "Read" },
  { value: "read-write", label: "Read and write" },
  { value: "write", label: "Write" },
] as const;

interface Row {
  /** `BUCKET`, `BUCKET/FOLDER/` or `*`. */
  place: string;
  access: (typeof ACCESS)[number]["value"];
}

const BLANK: Row = { place: "", access: "read" };
const scopeOf = ({ place }: Row): string => `${asFolder(place)}*`;

function problemOf({ place }: Row): string | undefined {
  if (place === "" || place === "*") return undefined;
  if (!/^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9](\/|$)/.test(place)) return "Start with the name of a bucket.";
  return folderProblem(place);
}

/** Undefined unless the rows express the policy exactly. */
function rowsOf(document: string): Row[] | undefined {
  if (document === "") return [BLANK];
  const { read = [], write = [] } = parseGrants(document) ?? {};
  const scopes = [...new Set([...read, ...write])];
  const rows = scopes.map((scope): Row => ({
    place: scope.slice(0, -1).replace(/^([^/]+)\/$/, "$1"),
    access: !write.includes(scope) ? "read" : read.includes(scope) ? "read-write" : "write",
  }));
  return rows.length > 0 && rows.every((row, at) => scopeOf(row) === scopes[at] && !problemOf(row)) ? rows : undefined;
}

function documentOf(rows: Row[]): string {
  const except = (access: Row["access"]) => rows.filter((row) => row.access !== access).map(scopeOf);
  return JSON.stringify(policyOf({ read: except("write"), write: except("read") }));
}

interface Props {
  name: string;
  note: string;
  /** Without the options for permissions. */
  command: Words;
  /** Returns "" if there is no policy. */
  load: () => Promise<string>;
  store: (document: string) => Promise<unknown>;
  onClose: () => void;
}

export function EditGrantsDialog({ name, note, command, load, store, onClose }: Props) {
  const stored = useLoad(load, []);
  const [draft, setDraft] = useState<Row[] | string>();
  const value = draft ?? rowsOf(stored.data ?? "") ?? formatPolicy(stored.data ?? "");
  const isText = typeof value === "string";
  const options = isText
    ? ["--policy", "policy.json"]
    : value.map(({ access, place }) => [`--${access}`, place.includes("/") ? asFolder(place) : place || "BUCKET"]);
  const submit = async (): Promise<void> => {
    if ((await load()) !== stored.data)
      throw new Error("Another client has changed these permissions. Open the dialog again.");
    await store(isText ? value : documentOf(value));
    toast(`Saved the permissions of ${name}`);
  };
  return (
    <FormDialog
      wide
      title={`Edit the permissions of ${name}`}
      submitLabel="Save permissions"
      disabled={draft === undefined || (!isText && value.some(problemOf))}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{note}</p>
      <Loaded resource={stored}>
        {() =>
          isText ? <PolicyEditor value={value} onChange={setDraft} /> : <Rows rows={value} onChange={setDraft} />
        }
      </Loaded>
      <Command words={[command, options]} />
    </FormDialog>
  );
}

function Rows({ rows, onChange }: { rows: Row[]; onChange: (rows: Row[]) => void }) {
  const buckets = useLoad((signal) => api.get("/v1/browse", { signal }), []).data?.buckets;
  const change = (index: number, fields: Partial<Row>) =>
    onChange(rows.map((row, at) => (at === index ? { ...row, ...fields } : row)));
  return (
    <div class="stack tight">
      {rows.map((row, index) => (
        <div key={index} class="grant-row">
          <TextField
            label={`Bucket or folder ${index + 1}`}
            hideLabel
            required
            placeholder="Bucket or folder"
            suggestions={buckets?.map(({ name }) => name)}
            error={problemOf(row)}
            value={row.place}
            onChange={(place) => change(index, { place })}
          />
          <Select
            label={`Access ${index + 1}`}
            hideLabel
            options={ACCESS}
            value={row.access}
            onChange={(access) => change(index, { access })}
          />
          <Button
            variant="ghost"
            icon="trash"
            label={`Remove row ${index + 1}`}
            disabled={rows.length === 1}
            onClick={() => onChange(rows.filter((_, at) => at !== index))}
          />
        </div>
      ))}
      <div class="row">
        <Button small icon="plus" onClick={() => onChange([...rows, BLANK])}>
          Add bucket
        </Button>
        <span class="hint">Such as photos, photos/2030/, or * for all. Write includes deleting.</span>
      </div>
    </div>
  );
}
