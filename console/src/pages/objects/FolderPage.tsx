import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import {
  Button,
  Card,
  Checkbox,
  Command,
  Empty,
  ErrorNotice,
  ErrorState,
  FormDialog,
  Icon,
  Loading,
  Message,
  Name,
  Page,
  TextField,
  Toolbar,
} from "../../components";
import { formatBytes, formatCount, plural } from "../../lib/format";
import { href, navigate } from "../../lib/router";
import type { Entry } from "../../s3/listing";
import { createFolder } from "../../s3/object";
import { hasSettings } from "../buckets/SettingsPage";
import { type Can, CANNOT, usePermissions } from "../buckets/usePermissions";
import { ReadOnlyNotice, withoutBlockedActions } from "../imports/ReadOnlyNotice";
import { DeleteDialog } from "./DeleteDialog";
import { downloadEntries, downloadPrefix } from "./download";
import { type Location, baseName, folderOf, listingHref, parentsOf } from "./location";
import { ObjectGrid, type Position } from "./ObjectGrid";
import { chooseFiles, useFileDrop } from "./pickedFiles";
import type { Listing } from "./useListing";

interface Props {
  location: Location;
  listing: Listing;
  position: Position;
  isVersioned: boolean;
  isImporting: boolean;
}

export function FolderPage({ location, listing, position, isVersioned, isImporting }: Props) {
  const { bucket } = location;
  const folder = folderOf(location.prefix);
  const permissions = usePermissions(bucket, folder);
  const can = withoutBlockedActions(permissions.data ?? CANNOT, isImporting);
  const { entries, loadMore, error } = listing;
  const { selected, selection, select } = useSelection(entries, folder);
  const [deleting, setDeleting] = useState<Entry[]>();
  // A page of versions can consist of noncurrent ones only.
  useEffect(() => {
    if (entries?.length === 0 && !error) loadMore();
  }, [entries, error, loadMore]);

  const canUpload = can("s3:PutObject");
  const canListVersions = isVersioned && can("s3:ListBucketVersions");
  const canDeleteVersions = canListVersions && can("s3:DeleteObjectVersion");
  const canDelete = can("s3:DeleteObject") && selected.some(({ kind }) => kind !== "marker" || canDeleteVersions);
  const onDelete = canDelete ? () => setDeleting(selected) : undefined;
  const onDeleted = (): void => {
    select(new Set());
    listing.reload();
  };
  return (
    <Page
      title={baseName(folder) || bucket}
      parents={parentsOf(location, folder)}
      actions={<FolderActions location={location} can={can} />}
    >
      {isImporting && <ReadOnlyNotice />}
      {!error && <ErrorNotice error={permissions.error} />}
      <DropArea bucket={bucket} folder={folder} isEnabled={canUpload}>
        <Card flush>
          <FolderToolbar {...{ location, listing, selected, can, canListVersions, onDelete }} />
          {entries?.length && (permissions.data ?? permissions.error) ? (
            <>
              <ObjectGrid
                {...{ location, listing, entries, position, selection, onDelete }}
                onSelect={can("s3:GetObject") || can("s3:DeleteObject") ? select : undefined}
              />
              <Footer listing={listing} entries={entries} />
            </>
          ) : (
            <NoEntries {...{ location, listing, canUpload }} />
          )}
        </Card>
      </DropArea>
      {deleting && (
        <DeleteDialog
          {...{ bucket, isVersioned, canDeleteVersions }}
          entries={deleting}
          onChange={onDeleted}
          onClose={() => setDeleting(undefined)}
        />
      )}
    </Page>
  );
}

/** Only listed entries count as selected, so that an action never applies to a row that is no longer shown. */
function useSelection(entries: Entry[] | undefined, folder: string) {
  const [keys, select] = useState<ReadonlySet<string>>(new Set());
  useEffect(() => select(new Set()), [folder]);
  const selected = useMemo(() => entries?.filter(({ key }) => keys.has(key)) ?? [], [entries, keys]);
  const selection = useMemo(() => new Set(selected.map(({ key }) => key)), [selected]);
  return { selected, selection, select };
}

function FolderActions({ location, can }: { location: Location; can: Can }) {
  const { bucket } = location;
  const folder = folderOf(location.prefix);
  const [isCreating, setCreating] = useState(false);
  return (
    <>
      {hasSettings(can) && (
        <Button icon="settings" href={href(["buckets", bucket, "settings"])}>
          Settings
        </Button>
      )}
      {can("s3:PutObject") && (
        <>
          <Button icon="plus" onClick={() => setCreating(true)}>
            New folder
          </Button>
          <Button icon="folder" onClick={() => chooseFiles(bucket, folder, true)}>
            Upload folder
          </Button>
          <Button variant="primary" icon="upload" onClick={() => chooseFiles(bucket, folder, false)}>
            Upload files
          </Button>
        </>
      )}
      {isCreating && <NewFolderDialog location={location} onClose={() => setCreating(false)} />}
    </>
  );
}

function DropArea(props: { bucket: string; folder: string; isEnabled: boolean; children: ComponentChildren }) {
  const { bucket, folder } = props;
  const isDragging = useFileDrop(bucket, props.isEnabled ? folder : undefined);
  return (
    <div class="drop-area">
      {props.children}
      {isDragging && (
        <div class="drop-overlay">
          <Icon name="upload" size={28} />
          <p>
            Drop to upload to <Name value={`${bucket}/${folder}`} />
          </p>
        </div>
      )}
    </div>
  );
}

interface ToolbarProps {
  location: Location;
  listing: Listing;
  selected: Entry[];
  can: Can;
  canListVersions: boolean;
  onDelete?: () => void;
}

function FolderToolbar({ location, listing, selected, can, canListVersions, onDelete }: ToolbarProps) {
  const { bucket, prefix } = location;
  const folder = folderOf(prefix);
  const search = (text: string): void =>
    navigate(listingHref({ ...location, prefix: folder + text }), { replace: !text.includes("/") });
  const filters = (canListVersions || location.showsDeleted) && (
    <Checkbox
      label="Show deleted"
      value={location.showsDeleted}
      onChange={(showsDeleted) => navigate(listingHref({ ...location, showsDeleted }), { replace: true })}
    />
  );
  const downloadable = selected.filter(({ kind }) => kind !== "marker");
  const isEverything = listing.isComplete && selected.length === listing.entries?.length;
  return (
    <Toolbar label="Search by prefix" search={prefix.slice(folder.length)} onSearch={search} filters={filters}>
      {selected.length > 0 && <span class="hint nowrap">{formatCount(selected.length)} selected</span>}
      {can("s3:GetObject") && downloadable.length > 0 && (
        <Button icon="download" onClick={() => downloadEntries(bucket, prefix, downloadable, isEverything)}>
          Download
        </Button>
      )}
      {can("s3:GetObject") && can("s3:ListBucket") && selected.length === 0 && Boolean(listing.entries?.length) && (
        <Button icon="download" onClick={() => downloadPrefix(bucket, prefix)}>
          Download all
        </Button>
      )}
      {onDelete && (
        <Button icon="trash" onClick={onDelete}>
          Delete
        </Button>
      )}
      <Button icon="refresh" label="Refresh" onClick={listing.reload} />
    </Toolbar>
  );
}

function Footer({ listing, entries }: { listing: Listing; entries: Entry[] }) {
  const totals = useMemo(() => {
    const count = (wanted: Entry["kind"]) => entries.filter(({ kind }) => kind === wanted).length;
    const bytes = entries.reduce((sum, entry) => sum + (entry.kind === "object" ? entry.size : 0), 0);
    return [
      count("folder") > 0 && plural(count("folder"), "folder"),
      count("object") > 0 && `${plural(count("object"), "object")} (${formatBytes(bytes)})`,
      count("marker") > 0 && `${formatCount(count("marker"))} deleted`,
    ].filter(Boolean);
  }, [entries]);
  return (
    <div class="object-footer">
      <p class="hint">
        {totals.join(", ")}
        {!listing.isComplete && ". Scroll down for more."}
      </p>
      {listing.isLoading && <span class="spinner muted" />}
      {listing.error && (
        <div class="row">
          <p class="field-error" role="alert">
            <Message text={listing.error.message} />
          </p>
          <Button small onClick={listing.reload}>
            Try again
          </Button>
        </div>
      )}
    </div>
  );
}

function NoEntries({ location, listing, canUpload }: { location: Location; listing: Listing; canUpload: boolean }) {
  const { bucket, prefix } = location;
  if (listing.error) return <ErrorState error={listing.error} onRetry={listing.reload} />;
  if (!listing.isComplete || listing.entries?.length) return <Loading />;
  if (prefix !== folderOf(prefix)) {
    return (
      <Empty icon="search" title="No matching objects">
        No key starts with <Name value={prefix} />. The search is case-sensitive.
      </Empty>
    );
  }
  return (
    <Empty icon={canUpload ? "upload" : "folder"} title={`This ${prefix ? "folder" : "bucket"} is empty`}>
      {canUpload && (
        <div class="stack">
          <p>Drop files or folders here to upload them.</p>
          <Command title="Or upload from a terminal" words={["aws", "s3", "cp", "FILE", `s3://${bucket}/${prefix}`]} />
        </div>
      )}
    </Empty>
  );
}

function NewFolderDialog({ location, onClose }: { location: Location; onClose: () => void }) {
  const [name, setName] = useState("");
  const prefix = `${folderOf(location.prefix)}${name.replace(/\/$/, "")}/`;
  const create = async (): Promise<void> => {
    await createFolder(location.bucket, prefix);
    navigate(listingHref({ ...location, prefix }));
  };
  return (
    <FormDialog title="New folder" submitLabel="Create folder" onSubmit={create} onClose={onClose}>
      <TextField
        label="Folder name"
        required
        autofocus
        value={name}
        onChange={setName}
        hint="A folder is an empty object whose key ends with a slash."
      />
    </FormDialog>
  );
}
