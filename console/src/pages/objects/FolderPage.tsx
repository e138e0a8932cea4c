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
  Name,
  Page,
  TextField,
} from "../../components";
import { formatBytes, formatCount, plural } from "../../lib/format";
import { href, navigate } from "../../lib/router";
import type { Entry } from "../../s3/listing";
import { createFolder } from "../../s3/object";
import { hasSettings } from "../buckets/SettingsPage";
import { usePermissions } from "../buckets/usePermissions";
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
}

export function FolderPage({ location, listing, position, isVersioned }: Props) {
  const { bucket, prefix } = location;
  const folder = folderOf(prefix);
  const permissions = usePermissions(bucket, folder);
  const can = permissions.data ?? (() => false);
  const [selectedKeys, setSelectedKeys] = useState<ReadonlySet<string>>(new Set());
  const [deleting, setDeleting] = useState<Entry[]>();
  const [isCreatingFolder, setCreatingFolder] = useState(false);
  const canUpload = can("s3:PutObject");
  const isDragging = useFileDrop(bucket, canUpload ? folder : undefined);
  useEffect(() => setSelectedKeys(new Set()), [folder]);

  // Only listed entries count as selected, so that an action never applies to a row that is no longer shown.
  const { entries, loadMore, error } = listing;
  const selected = useMemo(() => entries?.filter(({ key }) => selectedKeys.has(key)) ?? [], [entries, selectedKeys]);
  const selection = useMemo(() => new Set(selected.map(({ key }) => key)), [selected]);
  const downloadable = selected.filter(({ kind }) => kind !== "marker");
  const canDeleteVersions = isVersioned && can("s3:DeleteObjectVersion") && can("s3:ListBucketVersions");
  const canDelete = can("s3:DeleteObject") && (downloadable.length > 0 || (selected.length > 0 && canDeleteVersions));
  const onDelete = canDelete ? () => setDeleting(selected) : undefined;
  // A page of versions can consist of noncurrent ones only.
  useEffect(() => {
    if (entries?.length === 0 && !error) loadMore();
  }, [entries, error, loadMore]);

  const actions = (
    <>
      {hasSettings(can) && (
        <Button icon="settings" href={href(["buckets", bucket, "settings"])}>
          Settings
        </Button>
      )}
      {canUpload && (
        <>
          <Button icon="plus" onClick={() => setCreatingFolder(true)}>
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
    </>
  );
  return (
    <Page title={baseName(folder) || bucket} parents={parentsOf(location, folder)} actions={actions}>
      {!error && <ErrorNotice error={permissions.error} />}
      <div class="drop-area">
        <Card flush>
          <Toolbar
            location={location}
            canShowDeleted={isVersioned && can("s3:ListBucketVersions")}
            onReload={listing.reload}
          >
            {selected.length > 0 && <span class="hint nowrap">{formatCount(selected.length)} selected</span>}
            {can("s3:GetObject") && downloadable.length > 0 && (
              <Button
                icon="download"
                onClick={() =>
                  downloadEntries(
                    bucket,
                    prefix,
                    downloadable,
                    listing.isComplete && selected.length === entries?.length,
                  )
                }
              >
                Download
              </Button>
            )}
            {can("s3:GetObject") && can("s3:ListBucket") && selected.length === 0 && Boolean(entries?.length) && (
              <Button icon="download" onClick={() => downloadPrefix(bucket, prefix)}>
                Download all
              </Button>
            )}
            {onDelete && (
              <Button icon="trash" onClick={onDelete}>
                Delete
              </Button>
            )}
          </Toolbar>
          {entries?.length && (permissions.data ?? permissions.error) ? (
            <>
              <ObjectGrid
                {...{ location, listing, entries, position, selection, onDelete }}
                onSelect={can("s3:GetObject") || can("s3:DeleteObject") ? setSelectedKeys : undefined}
              />
              <Footer listing={listing} entries={entries} />
            </>
          ) : (
            <NoEntries {...{ location, listing, canUpload }} />
          )}
        </Card>
        {isDragging && (
          <div class="drop-overlay">
            <Icon name="upload" size={28} />
            <p>
              Drop to upload to <Name value={`${bucket}/${folder}`} />
            </p>
          </div>
        )}
      </div>
      {deleting && (
        <DeleteDialog
          {...{ bucket, isVersioned, canDeleteVersions }}
          entries={deleting}
          onClose={() => setDeleting(undefined)}
          onChange={() => {
            setSelectedKeys(new Set());
            listing.reload();
          }}
        />
      )}
      {isCreatingFolder && <NewFolderDialog location={location} onClose={() => setCreatingFolder(false)} />}
    </Page>
  );
}

function Toolbar(props: {
  location: Location;
  canShowDeleted: boolean;
  onReload: () => void;
  children: ComponentChildren;
}) {
  const { location } = props;
  const folder = folderOf(location.prefix);
  const search = (text: string): void =>
    navigate(listingHref({ ...location, prefix: folder + text }), { replace: !text.includes("/") });
  return (
    <div class="object-toolbar">
      <div class="search">
        <Icon name="search" />
        <TextField
          type="search"
          label="Search by prefix"
          hideLabel
          placeholder="Search by prefix"
          value={location.prefix.slice(folder.length)}
          onChange={search}
        />
      </div>
      {(props.canShowDeleted || location.showsDeleted) && (
        <Checkbox
          label="Show deleted"
          value={location.showsDeleted}
          onChange={(showsDeleted) => navigate(listingHref({ ...location, showsDeleted }), { replace: true })}
        />
      )}
      <div class="row">
        {props.children}
        <Button icon="refresh" label="Refresh" onClick={props.onReload} />
      </div>
    </div>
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
            <Name value={listing.error.message} />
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
