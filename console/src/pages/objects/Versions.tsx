import { useCallback, useState } from "preact/hooks";
import {
  Badge,
  Button,
  Card,
  type Column,
  Empty,
  ErrorNotice,
  ErrorState,
  FormDialog,
  Loading,
  Table,
  toast,
} from "../../components";
import { formatBytes, formatTime } from "../../lib/format";
import { deleteObject } from "../../s3/delete";
import { type Cursor, type Version, listVersionsOf } from "../../s3/listing";
import { type ObjectId, restoreVersion } from "../../s3/object";
import type { Can } from "../buckets/usePermissions";
import { downloadObject } from "./download";
import { type Location, objectHref } from "./location";
import { useListing } from "./useListing";

interface Props {
  id: ObjectId;
  location: Location;
  can: Can;
  onChange: () => void;
}

export function Versions({ id: { bucket, key }, location, can, onChange }: Props) {
  const listing = useListing(
    useCallback(
      (cursor: Cursor | undefined, signal: AbortSignal) => listVersionsOf(bucket, key, cursor, signal),
      [bucket, key],
    ),
  );
  const versions = listing.entries?.filter((entry) => entry.kind !== "folder");
  const [dialog, setDialog] = useState<{ action: "restore" | "delete"; version: Version }>();
  const idOf = (version: Version) => ({ bucket, key, versionId: version.versionId ?? "null" });
  const canRead = (version: Version) => version.kind === "object" && can("s3:GetObjectVersion");

  const columns: Column<Version>[] = [
    {
      header: "Version",
      cell: (version) => {
        const { versionId } = idOf(version);
        const short = <code title={versionId}>{versionId.length > 12 ? `…${versionId.slice(-10)}` : versionId}</code>;
        return (
          <div class="row">
            {canRead(version) ? <a href={objectHref(location, key, { version: versionId })}>{short}</a> : short}
            {version.kind === "marker" && <Badge>Delete marker</Badge>}
            {version.isLatest && <Badge tone="info">Current</Badge>}
          </div>
        );
      },
    },
    { header: "Modified", cell: (version) => <span class="nowrap">{formatTime(version.modifiedMs)}</span> },
    {
      header: "Size",
      kind: "number",
      cell: (version) => (version.kind === "object" ? formatBytes(version.size) : "–"),
    },
    {
      header: "Actions",
      kind: "actions",
      cell: (version) => (
        <>
          {canRead(version) && !version.isLatest && can("s3:PutObject") && (
            <Button small icon="history" onClick={() => setDialog({ action: "restore", version })}>
              Restore
            </Button>
          )}
          {canRead(version) && (
            <Button
              variant="ghost"
              small
              icon="download"
              label="Download this version"
              onClick={() => downloadObject(idOf(version))}
            />
          )}
          {can("s3:DeleteObjectVersion") && (
            <Button
              variant="ghost"
              small
              icon="trash"
              label="Delete this version"
              onClick={() => setDialog({ action: "delete", version })}
            />
          )}
        </>
      ),
    },
  ];
  const onDone = (): void => {
    listing.reload();
    onChange();
  };
  const Confirmation = dialog?.action === "restore" ? RestoreDialog : DeleteVersionDialog;
  return (
    <Card flush>
      {!versions ? (
        listing.error ? (
          <ErrorState error={listing.error} onRetry={listing.reload} />
        ) : (
          <Loading />
        )
      ) : versions.length === 0 ? (
        <Empty icon="history" title="No versions">
          The bucket has no object with this key.
        </Empty>
      ) : (
        <Table label="Versions" columns={columns} rows={versions} rowKey={(version) => idOf(version).versionId} />
      )}
      {versions && (!listing.isComplete || listing.error) && (
        <div class="object-footer">
          <ErrorNotice error={listing.error} />
          <Button small busy={listing.isLoading} onClick={listing.error ? listing.reload : listing.loadMore}>
            {listing.error ? "Try again" : "Show older versions"}
          </Button>
        </div>
      )}
      {dialog && (
        <Confirmation
          id={idOf(dialog.version)}
          version={dialog.version}
          onDone={onDone}
          onClose={() => setDialog(undefined)}
        />
      )}
    </Card>
  );
}

interface ConfirmationProps {
  id: Required<ObjectId>;
  version: Version;
  onDone: () => void;
  onClose: () => void;
}

function RestoreDialog({ id, version, onDone, onClose }: ConfirmationProps) {
  const restore = async (): Promise<void> => {
    await restoreVersion(id, version.size, version.storageClass);
    toast("Version restored");
    onDone();
  };
  return (
    <FormDialog title="Restore this version?" submitLabel="Restore" onSubmit={restore} onClose={onClose}>
      <p>
        A copy of version <code>{id.versionId}</code>, from {formatTime(version.modifiedMs)}, becomes the current
        version. If versioning is suspended, the copy replaces the version <code>null</code>. All other versions are
        kept.
      </p>
    </FormDialog>
  );
}

function DeleteVersionDialog({ id, version, onDone, onClose }: ConfirmationProps) {
  const isMarker = version.kind === "marker";
  const remove = async (): Promise<void> => {
    await deleteObject(id.bucket, id);
    toast(isMarker ? "Delete marker removed" : "Version deleted");
    onDone();
  };
  return (
    <FormDialog
      title={isMarker ? "Remove this delete marker?" : "Delete this version?"}
      submitLabel={isMarker ? "Remove marker" : "Delete permanently"}
      danger={!isMarker}
      onSubmit={remove}
      onClose={onClose}
    >
      <p>
        {isMarker ? "The marker" : "Version"} <code>{id.versionId}</code>, from {formatTime(version.modifiedMs)}, is
        deleted permanently.
        {version.isLatest && " The next older version, if there is one, becomes the current version."}
      </p>
    </FormDialog>
  );
}
