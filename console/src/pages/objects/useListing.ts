// The entries of a listing, loaded a page at a time.
import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import { toError } from "../../lib/hooks";
import type { Cursor, Entry, Page } from "../../s3/listing";

export type FetchPage = (cursor: Cursor | undefined, signal: AbortSignal) => Promise<Page>;

interface State {
  source?: FetchPage;
  /** Undefined until the first page has arrived. */
  entries?: Entry[];
  next?: Cursor;
  pages: number;
  error?: Error;
  isLoading: boolean;
}

export interface Listing extends Omit<State, "source" | "next"> {
  isComplete: boolean;
  loadMore: () => void;
  /** Fetches all loaded pages again. The old entries stay meanwhile, and so does the scroll position. */
  reload: () => void;
}

const INITIAL: State = { pages: 0, isLoading: true };

/** Starts over whenever `fetchPage` changes, so it must be memoized. */
export function useListing(fetchPage: FetchPage): Listing {
  const [stored, setState] = useState(INITIAL);
  const state = stored.source === fetchPage ? stored : INITIAL;
  const latest = useRef(state);
  latest.current = state;
  const controller = useRef<AbortController | undefined>(undefined);

  const load = useCallback(
    async (from: State, pages: number) => {
      controller.current?.abort();
      const { signal } = (controller.current = new AbortController());
      setState({ ...latest.current, source: fetchPage, error: undefined, isLoading: true });
      let { entries = [], next, pages: loaded } = from;
      try {
        do {
          const page = await fetchPage(next, signal);
          entries = entries.concat(page.entries);
          next = page.next;
        } while (++loaded < pages && next);
        if (!signal.aborted) setState({ source: fetchPage, entries, next, pages: loaded, isLoading: false });
      } catch (error) {
        if (!signal.aborted)
          setState({ ...latest.current, source: fetchPage, error: toError(error), isLoading: false });
      }
    },
    [fetchPage],
  );
  const reload = useCallback(() => void load(INITIAL, latest.current.pages), [load]);
  const loadMore = useCallback(() => {
    if (latest.current.next && !latest.current.isLoading) void load(latest.current, 0);
  }, [load]);

  useEffect(() => {
    reload();
    return () => controller.current?.abort();
  }, [reload]);

  return { ...state, isComplete: state.entries !== undefined && !state.next, loadMore, reload };
}
