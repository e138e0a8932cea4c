import { useState } from "preact/hooks";
import {
  Button,
  Card,
  type Column,
  Command,
  FormDialog,
  LoadedTable,
  Name,
  toast,
  visibleName,
} from "../../components";
import { Timestamp } from "../../components/Timestamp";
import { formatAge } from "../../lib/format";
import { abortUpload, type IncompleteUpload, listUploads } from "../../s3/incomplete";
import { s3api } from "./commands";
import type { SettingProps } from "./SettingForm";
import { usePages } from "./usePages";

const COLUMNS: Column<IncompleteUpload>[] = [
  { header: "Key", cell: ({ key }) => <Name value={key} /> },
  { header: "Started", cell: ({ startedMs }) => <Timestamp ms={startedMs} /> },
];

export function IncompleteUploads({ bucket, can }: SettingProps) {
  const { resource, pager, isFirst } = usePages((cursor, signal) => listUploads(bucket, cursor, signal));
  const [selected, select] = useState<IncompleteUpload>();
  const actions: Column<IncompleteUpload> = {
    header: "Actions",
    kind: "actions",
    cell: (row) => (
      <Button small label={`Abort ${visibleName(row.key)}`} onClick={() => select(row)}>
        Abort
      </Button>
    ),
  };
  const abort = async (upload: IncompleteUpload): Promise<void> => {
    await abortUpload(bucket, upload).finally(resource.reload);
    toast("Upload aborted");
  };
  return (
    <Card
      flush
      title="Incomplete uploads"
      description="Their parts use space until they are completed or aborted. A lifecycle rule can abort old uploads."
      actions={pager}
    >
      <LoadedTable
        label="Incomplete uploads"
        resource={resource}
        columns={can("s3:AbortMultipartUpload") ? [...COLUMNS, actions] : COLUMNS}
        rowKey={({ id }) => id}
        empty={isFirst ? "No incomplete uploads." : "No further uploads."}
      />
      {selected && (
        <FormDialog
          title="Abort this upload?"
          submitLabel="Abort upload"
          danger
          onSubmit={() => abort(selected)}
          onClose={() => select(undefined)}
        >
          <p>
            The upload of <Name value={selected.key} /> started {formatAge(selected.startedMs)}. Its parts are deleted
            permanently, and a client that is still uploading fails. Existing objects are kept.
          </p>
          <Command
            words={s3api("abort-multipart-upload", bucket, `--key=${selected.key}`, `--upload-id=${selected.id}`)}
          />
        </FormDialog>
      )}
    </Card>
  );
}
