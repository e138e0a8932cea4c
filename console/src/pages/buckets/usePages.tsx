import { useState } from "preact/hooks";
import { Pager } from "../../components";
import { useLoad } from "../../lib/hooks";
import type { Cursor } from "../../s3/listing";

/** One page of a listing, and the buttons that change it. For another listing, give the component a new key. */
export function usePages<Row>(
  load: (cursor: Cursor | undefined, signal: AbortSignal) => Promise<{ rows: Row[]; next?: Cursor }>,
) {
  const [cursors, setCursors] = useState<Cursor[]>([]);
  const page = useLoad((signal) => load(cursors.at(-1), signal), [cursors]);
  const next = page.data?.next;
  const show = (number: number) => setCursors((next ? [...cursors, next] : cursors).slice(0, number));
  return {
    resource: { ...page, data: page.error ? undefined : page.data?.rows },
    pager: <Pager page={cursors.length} hasNext={next !== undefined} onChange={show} />,
    isFirst: cursors.length === 0,
  };
}
