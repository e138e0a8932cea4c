// The row menu of the object list, and the dialogs that it opens.
import type { MenuItem } from "../../components/Menu";
import type { Entry } from "../../s3/listing";
import type { Can } from "../buckets/usePermissions";
import { CopyDialog, RenameDialog } from "./CopyDialogs";
import { DeleteDialog, canDeleteVersions } from "./DeleteDialog";
import { downloadObject, downloadPrefix } from "./download";
import { ShareDialog } from "./ShareDialog";

export type EntryAction = { name: "delete"; entries: Entry[] } | { name: "share" | "copy" | "rename"; key: string };

export function canDelete(can: Can, entries: Entry[]): boolean {
  return can("s3:DeleteObject") && entries.some(({ kind }) => kind !== "marker" || canDeleteVersions(can));
}

export function menuItems(bucket: string, entry: Entry, can: Can, start: (action: EntryAction) => void): MenuItem[] {
  const { kind, key } = entry;
  const canRead = kind === "object" && can("s3:GetObject");
  const canRename = canRead && can("s3:PutObject") && can("s3:DeleteObject");
  const items: (MenuItem | false)[] = [
    kind === "folder" &&
      can("s3:GetObject") && { label: "Download", icon: "download", run: () => downloadPrefix(bucket, key) },
    canRead && { label: "Download", icon: "download", run: () => downloadObject({ bucket, key }) },
    canRead && { label: "Share", icon: "link", run: () => start({ name: "share", key }) },
    // The destination can be another bucket, so the permission to write here is not needed.
    canRead && { label: "Copy", icon: "copy", run: () => start({ name: "copy", key }) },
    canRename && { label: "Rename", icon: "edit", run: () => start({ name: "rename", key }) },
    canDelete(can, [entry]) && {
      label: "Delete",
      icon: "trash",
      run: () => start({ name: "delete", entries: [entry] }),
    },
  ];
  return items.filter((item) => item !== false);
}

interface Props {
  bucket: string;
  action: EntryAction;
  can: Can;
  onChange: () => void;
  onClose: () => void;
}

export function ActionDialog({ bucket, action, can, ...events }: Props) {
  if (action.name === "delete") {
    return (
      <DeleteDialog bucket={bucket} entries={action.entries} canDeleteVersions={canDeleteVersions(can)} {...events} />
    );
  }
  const Dialog = { share: ShareDialog, copy: CopyDialog, rename: RenameDialog }[action.name];
  return <Dialog id={{ bucket, key: action.key }} {...events} />;
}
