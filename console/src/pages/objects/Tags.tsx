import { useState } from "preact/hooks";
import {
  Button,
  Card,
  Command,
  Empty,
  FormDialog,
  type Column,
  LoadedTable,
  Name,
  TextField,
  toast,
} from "../../components";
import { useLoad } from "../../lib/hooks";
import { type ObjectId, getTags, putTags } from "../../s3/object";
import type { Tag } from "../../s3/settings";
import { s3api } from "../buckets/commands";

const TAGS_MAX = 10;

const COLUMNS: Column<Tag>[] = [
  { header: "Key", cell: (tag) => <Name value={tag.Key} /> },
  { header: "Value", cell: (tag) => <Name value={tag.Value} /> },
];

export function Tags({ id, canEdit }: { id: ObjectId; canEdit: boolean }) {
  const tags = useLoad(() => getTags(id), [id]);
  const [isEditing, setEditing] = useState(false);
  const edit = canEdit && tags.data && (
    <Button icon="edit" onClick={() => setEditing(true)}>
      Edit tags
    </Button>
  );
  return (
    <Card
      flush
      title="Tags"
      description="Policies and lifecycle rules can select objects by their tags."
      actions={edit}
    >
      <LoadedTable
        label="Tags"
        resource={tags}
        columns={COLUMNS}
        rowKey={(tag) => tag.Key}
        empty={<Empty icon="tag" title="No tags" />}
      />
      {isEditing && tags.data && (
        <TagsDialog id={id} stored={tags.data} onSaved={tags.reload} onClose={() => setEditing(false)} />
      )}
    </Card>
  );
}

interface DialogProps {
  id: ObjectId;
  stored: Tag[];
  onSaved: () => void;
  onClose: () => void;
}

function TagsDialog({ id, stored, onSaved, onClose }: DialogProps) {
  const blank = { Key: "", Value: "" };
  const [rows, setRows] = useState(stored.length > 0 ? stored : [blank]);
  const tags = rows.filter((tag) => tag.Key || tag.Value);
  const change = (index: number, fields: Partial<Tag>) =>
    setRows(rows.map((tag, at) => (at === index ? { ...tag, ...fields } : tag)));
  const save = async (): Promise<void> => {
    await putTags(id, tags);
    toast("Tags saved");
    onSaved();
  };
  return (
    <FormDialog title="Edit tags" submitLabel="Save" onSubmit={save} onClose={onClose}>
      <div class="stack tight">
        {rows.map((tag, index) => (
          <div key={index} class="tag-row">
            <TextField
              label={`Key ${index + 1}`}
              hideLabel
              placeholder="Key"
              maxLength={128}
              required={tag.Value !== ""}
              value={tag.Key}
              onChange={(Key) => change(index, { Key })}
            />
            <TextField
              label={`Value ${index + 1}`}
              hideLabel
              placeholder="Value"
              maxLength={256}
              value={tag.Value}
              onChange={(Value) => change(index, { Value })}
            />
            <Button
              variant="ghost"
              icon="trash"
              label={`Remove tag ${index + 1}`}
              onClick={() => setRows(rows.filter((_, at) => at !== index))}
            />
          </div>
        ))}
        <div class="row">
          <Button small icon="plus" disabled={rows.length >= TAGS_MAX} onClick={() => setRows([...rows, blank])}>
            Add tag
          </Button>
          <span class="hint">Up to {TAGS_MAX} tags. Use letters, digits, spaces and + - = . _ : / @</span>
        </div>
      </div>
      <Command
        words={[
          s3api("put-object-tagging", id.bucket),
          // The AWS CLI takes a separate value that starts with a dash for an option.
          id.key.startsWith("-") ? `--key=${id.key}` : ["--key", id.key],
          id.versionId !== undefined && ["--version-id", id.versionId],
          ["--tagging", JSON.stringify({ TagSet: tags })],
        ]}
      />
    </FormDialog>
  );
}
