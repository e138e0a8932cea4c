import type { Resource } from "../lib/hooks";
import { Message } from "./Message";
import { Notice } from "./States";
import { Timestamp } from "./Timestamp";

/** Warns that a page shows the last result of a resource that now fails to load. */
export function OutdatedNotice({ resource: { error, loadedMs } }: { resource: Resource<unknown> }) {
  if (!error || loadedMs === undefined) return null;
  return (
    <Notice tone="danger" title="This page is out of date">
      <Message text={error.message} /> The figures are from <Timestamp ms={loadedMs} hasSeconds />.
    </Notice>
  );
}
