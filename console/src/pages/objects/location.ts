// Keys, folders, and the links to their pages. Keys stay in the query, so browsers never normalize them.
import { href } from "../../lib/router";

export interface Location {
  bucket: string;
  /** A folder, followed by the text of the search field. */
  prefix: string;
  showsDeleted: boolean;
}

/** Everything up to and including the last slash. */
export function folderOf(key: string): string {
  return key.slice(0, key.lastIndexOf("/") + 1);
}

/** The last segment. A folder keeps its slash, so that even an empty name is visible. */
export function baseName(key: string): string {
  return key.slice(folderOf(key.slice(0, -1)).length);
}

export function listingHref({ bucket, prefix, showsDeleted }: Location): string {
  return href(["buckets", bucket], { prefix: prefix || undefined, deleted: showsDeleted || undefined });
}

/** The search below the location's folder, for the text of its search field. */
export function searchHref({ bucket, prefix }: Location, text = prefix.slice(folderOf(prefix).length)): string {
  return href(["buckets", bucket, "search"], { prefix: folderOf(prefix) || undefined, text: text || undefined });
}

/** The link keeps the location, so that the listing is unchanged when the user returns. */
export function objectHref(from: Location, key: string, view: { version?: string; tab?: string } = {}): string {
  const prefix = from.prefix === folderOf(key) ? undefined : from.prefix;
  return href(["buckets", from.bucket], { key, ...view, prefix, deleted: from.showsDeleted || undefined });
}

/** The breadcrumbs above a folder or an object. */
export function parentsOf(from: Location, key: string): { label: string; href: string }[] {
  const parents = [];
  for (let folder = key; folder !== "";) {
    folder = folderOf(folder.slice(0, -1));
    parents.unshift({ label: baseName(folder) || from.bucket, href: listingHref({ ...from, prefix: folder }) });
  }
  return [{ label: "Buckets", href: href(["buckets"]) }, ...parents];
}
