import { useEffect, useRef, useState } from "preact/hooks";
import { Button, Checkbox, Dialog, ErrorNotice, Icon, Name, Notice, Progress, toast } from "../../components";
import { formatCount, plural } from "../../lib/format";
import { useAction } from "../../lib/hooks";
import { type BulkDelete, type DeleteFailure, deleteAll } from "../../s3/delete";

const NAMES_SHOWN = 8;

interface Props {
  bucket: string;
  entries: BulkDelete["entries"];
  isVersioned: boolean;
  canDeleteVersions: boolean;
  /** Called when anything was deleted, even if the rest failed. */
  onChange: () => void;
  /** Called when everything was deleted. */
  onDone?: () => void;
  onClose: () => void;
}

interface Tally {
  deleted: number;
  failed: number;
  firstFailures: DeleteFailure[];
}

function titleOf(entries: Props["entries"]): string {
  const folders = entries.filter(({ kind }) => kind === "folder").length;
  const objects = entries.length - folders;
  return `Delete ${[folders && plural(folders, "folder"), objects && plural(objects, "object")].filter(Boolean).join(" and ")}?`;
}

/** Runs the deletion and counts its results. Unmounting stops it. */
function useDeletion({ bucket, entries, onChange, onDone, onClose }: Props, allVersions: boolean) {
  const [tally, setTally] = useState<Tally>();
  const controller = useRef<AbortController>();
  useEffect(() => () => controller.current?.abort(), []);
  const unit = allVersions ? "version" : "object";
  const action = useAction(async () => {
    const { signal } = (controller.current = new AbortController());
    let total: Tally = { deleted: 0, failed: 0, firstFailures: [] };
    setTally(total);
    const onBatch = (deleted: number, failures: DeleteFailure[]): void => {
      const firstFailures = [...total.firstFailures, ...failures].slice(0, NAMES_SHOWN);
      total = { deleted: total.deleted + deleted, failed: total.failed + failures.length, firstFailures };
      setTally(total);
    };
    try {
      await deleteAll({ bucket, entries, allVersions, signal, onBatch });
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      if (total.deleted > 0) onChange();
    }
    if (total.failed > 0) return;
    toast(`${signal.aborted ? "Stopped after deleting" : "Deleted"} ${plural(total.deleted, unit)}`);
    onClose();
    if (!signal.aborted) onDone?.();
  });
  return { ...action, tally, unit, stop: () => controller.current?.abort() };
}

export function DeleteDialog(props: Props) {
  const { entries, isVersioned, canDeleteVersions, onClose } = props;
  const hasOnlyMarkers = entries.every(({ kind }) => kind === "marker");
  const hasFolders = entries.some(({ kind }) => kind === "folder");
  const [allVersions, setAllVersions] = useState(hasOnlyMarkers);
  const deletion = useDeletion(props, allVersions);
  const { tally, unit } = deletion;
  const footer = (
    <>
      <Button onClick={deletion.busy ? deletion.stop : onClose}>
        {deletion.busy ? "Stop" : tally ? "Close" : "Cancel"}
      </Button>
      <Button type="submit" variant="danger" busy={deletion.busy}>
        {allVersions ? "Delete permanently" : "Delete"}
      </Button>
    </>
  );
  return (
    <Dialog title={titleOf(entries)} footer={footer} onSubmit={deletion.run} onClose={onClose}>
      <ul class="plain-list key-list" aria-label="Keys to delete">
        {entries.slice(0, NAMES_SHOWN).map(({ kind, key }) => (
          <li key={key}>
            <Icon name={kind === "folder" ? "folder" : "file"} />
            <Name value={key} />
          </li>
        ))}
        {entries.length > NAMES_SHOWN && <li class="muted">and {formatCount(entries.length - NAMES_SHOWN)} more</li>}
      </ul>
      <p>
        {hasFolders && "Deleting a folder deletes every object whose key starts with its prefix. "}
        {isVersioned && !allVersions ? "Earlier versions are kept and can be restored." : "This cannot be undone."}
      </p>
      {canDeleteVersions && (
        <Checkbox
          label="Delete all versions permanently"
          value={allVersions}
          disabled={deletion.busy || hasOnlyMarkers}
          onChange={setAllVersions}
        />
      )}
      {deletion.busy && tally && (
        <div class="stack tight">
          <Progress
            label="Deleting"
            percent={hasFolders || allVersions ? undefined : (100 * (tally.deleted + tally.failed)) / entries.length}
          />
          <p class="hint">{plural(tally.deleted, unit)} deleted</p>
        </div>
      )}
      {!deletion.busy && tally && tally.failed > 0 && <Failures tally={tally} unit={unit} />}
      <ErrorNotice error={deletion.error} />
    </Dialog>
  );
}

function Failures({ tally, unit }: { tally: Tally; unit: string }) {
  return (
    <Notice
      tone="danger"
      title={`Failed to delete ${plural(tally.failed, unit)}; ${formatCount(tally.deleted)} deleted`}
    >
      <ul class="plain-list">
        {tally.firstFailures.map(({ key, versionId, message }) => (
          <li key={`${versionId} ${key}`}>
            <Name value={key} />: <Name value={message} />
          </li>
        ))}
      </ul>
    </Notice>
  );
}
