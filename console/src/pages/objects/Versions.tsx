import { useCallback, useState } from "preact/hooks";
import {
  Badge,
  Button,
  Card,
  type Column,
  Empty,
  ErrorNotice,
  FormDialog,
  LoadedTable,
  Notice,
  toast,
} from "../../components";
import { Timestamp } from "../../components/Timestamp";
import { formatBytes, formatTime } from "../../lib/format";
import { useLoad } from "../../lib/hooks";
import { copyObject } from "../../s3/copy";
import { asListed, deleteObject } from "../../s3/delete";
import { type Cursor, type Version, listVersionsOf } from "../../s3/listing";
import type { ObjectId } from "../../s3/object";
import { hasStatus } from "../../s3/request";
import { type Survey, fetchSafeguards, isNullVersion, rejectIfSafeguardsChanged, survey } from "../../s3/survey";
import type { Can } from "../buckets/usePermissions";
import { UndoNotice, permanently, undoNote } from "../trash/undo";
import { downloadObject } from "./download";
import { type Location, objectHref } from "./location";
import { useListing } from "./useListing";

interface Props {
  id: ObjectId;
  location: Location;
  can: Can;
  onChange: () => void;
}

interface Change {
  action: "restore" | "delete";
  version: Version;
}

/** An object that was stored before versioning was enabled has the version "null". */
const versionIdOf = (version: Version): string => version.versionId ?? "null";
const canRead = (can: Can, version: Version): boolean => version.kind === "object" && can("s3:GetObjectVersion");

export function Versions({ id: { bucket, key }, location, can, onChange }: Props) {
  const listing = useListing(
    useCallback(
      (cursor: Cursor | undefined, signal: AbortSignal) => listVersionsOf(bucket, key, cursor, signal),
      [bucket, key],
    ),
  );
  const versions = listing.entries?.filter((entry) => entry.kind !== "folder");
  const [change, setChange] = useState<Change>();
  const idOf = (version: Version) => ({ bucket, key, versionId: versionIdOf(version) });
  const columns: Column<Version>[] = [
    { header: "Version", cell: (version) => <VersionName {...{ version, location, can }} /> },
    { header: "Modified", cell: ({ modifiedMs }) => <Timestamp ms={modifiedMs} hasSeconds /> },
    { header: "Size", kind: "number", cell: ({ kind, size }) => (kind === "object" ? formatBytes(size) : "–") },
    {
      header: "Actions",
      kind: "actions",
      cell: (version) => <VersionActions id={idOf(version)} version={version} can={can} onSelect={setChange} />,
    },
  ];
  const onDone = (): void => {
    listing.reload();
    onChange();
  };
  const Confirmation = change?.action === "restore" ? RestoreDialog : DeleteVersionDialog;
  return (
    <Card flush>
      <LoadedTable
        label="Versions"
        resource={{ data: versions, error: listing.error, reload: listing.reload }}
        columns={columns}
        rowKey={versionIdOf}
        empty={
          <Empty icon="history" title="No versions">
            The bucket has no object with this key.
          </Empty>
        }
      />
      {versions && (!listing.isComplete || listing.error) && (
        <div class="object-footer">
          <ErrorNotice error={listing.error} />
          <Button small busy={listing.isLoading} onClick={listing.error ? listing.reload : listing.loadMore}>
            {listing.error ? "Try again" : "Show older versions"}
          </Button>
        </div>
      )}
      {change && (
        <Confirmation
          id={idOf(change.version)}
          version={change.version}
          onDone={onDone}
          onClose={() => setChange(undefined)}
        />
      )}
    </Card>
  );
}

function VersionName({ version, location, can }: { version: Version; location: Location; can: Can }) {
  const id = versionIdOf(version);
  const short = <code title={id}>{id.length > 12 ? `…${id.slice(-10)}` : id}</code>;
  return (
    <div class="row">
      {canRead(can, version) ? <a href={objectHref(location, version.key, { version: id })}>{short}</a> : short}
      {version.kind === "marker" && <Badge>Delete marker</Badge>}
      {version.isLatest && <Badge tone="info">Current</Badge>}
    </div>
  );
}

function VersionActions(props: { id: ObjectId; version: Version; can: Can; onSelect: (change: Change) => void }) {
  const { id, version, can, onSelect } = props;
  return (
    <>
      {canRead(can, version) && !version.isLatest && can("s3:PutObject") && (
        <Button small icon="history" onClick={() => onSelect({ action: "restore", version })}>
          Restore
        </Button>
      )}
      {canRead(can, version) && (
        <Button
          variant="ghost"
          small
          icon="download"
          label="Download this version"
          onClick={() => downloadObject(id)}
        />
      )}
      {can("s3:DeleteObjectVersion") && (
        <Button
          variant="ghost"
          small
          icon="trash"
          label="Delete this version"
          onClick={() => onSelect({ action: "delete", version })}
        />
      )}
    </>
  );
}

interface ConfirmationProps {
  id: Required<ObjectId>;
  version: Version;
  onDone: () => void;
  onClose: () => void;
}

/** The restored copy becomes the version null unless versioning is enabled. */
function restoreWarning(state: Survey, versionId: string) {
  const { versioning, found } = state;
  if (versioning === "enabled" || versionId === "null") return undefined;
  const replaced = found?.find(isNullVersion);
  const condition = versioning === "suspended" ? "Versioning is suspended, so" : "If versioning is suspended,";
  const details = replaced
    ? `(${formatBytes(replaced.size)}, from ${formatTime(replaced.modifiedMs)})`
    : "if one exists by then";
  return `${condition} the copy ${permanently(state, "replaces")} the version null ${details}. ${undoNote(state)}`;
}

function RestoreDialog({ id, version, onDone, onClose }: ConfirmationProps) {
  const { data: state, reload } = useLoad((signal) => survey(id.bucket, [version], signal), [id]);
  const warning = state && restoreWarning(state, id.versionId);
  const restore = async (): Promise<void> => {
    await rejectIfSafeguardsChanged(id.bucket, state).finally(reload);
    await copyObject(id, { bucket: id.bucket, key: id.key }, { overwrite: true });
    toast("Version restored");
    onDone();
  };
  return (
    <FormDialog
      title="Restore this version?"
      submitLabel="Restore"
      danger={warning !== undefined}
      disabled={!state}
      onSubmit={restore}
      onClose={onClose}
    >
      <p>
        A copy of version <code>{id.versionId}</code>, from <Timestamp ms={version.modifiedMs} hasSeconds />, becomes
        the current version. {state && !warning && "All other versions are kept."}
      </p>
      {warning && <Notice tone="warning">{warning}</Notice>}
    </FormDialog>
  );
}

async function deleteVersion({ bucket, versionId }: Required<ObjectId>, shown: Version): Promise<void> {
  try {
    await deleteObject(bucket, asListed({ ...shown, versionId }));
  } catch (error) {
    if (!hasStatus(error, 412)) throw error;
    throw new Error("Another client has replaced this version. Reload the page, and review the versions.", {
      cause: error,
    });
  }
}

function DeleteVersionDialog({ id, version, onDone, onClose }: ConfirmationProps) {
  const isMarker = version.kind === "marker";
  const { data: state, reload } = useLoad(() => fetchSafeguards(id.bucket), [id.bucket]);
  const remove = async (): Promise<void> => {
    await rejectIfSafeguardsChanged(id.bucket, state).finally(reload);
    await deleteVersion(id, version);
    toast(isMarker ? "Delete marker removed" : "Version deleted");
    onDone();
  };
  return (
    <FormDialog
      title={isMarker ? "Remove this delete marker?" : "Delete this version?"}
      submitLabel={isMarker ? "Remove marker" : state?.trashSeconds ? "Delete" : "Delete permanently"}
      danger={!isMarker}
      disabled={!state}
      onSubmit={remove}
      onClose={onClose}
    >
      <p>
        {isMarker ? "The marker" : "Version"} <code>{id.versionId}</code>
        {!isMarker && ` (${formatBytes(version.size)})`}, from <Timestamp ms={version.modifiedMs} hasSeconds />, is
        deleted.
        {version.isLatest && " The next older version, if there is one, becomes the current version."}
      </p>
      <UndoNotice safeguards={state} />
    </FormDialog>
  );
}
