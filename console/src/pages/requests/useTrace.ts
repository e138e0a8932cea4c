import { useRef } from "preact/hooks";
import { api, type Schema } from "../../api/client";
import { POLL_MS, useLoad } from "../../lib/hooks";

export type Filter = Omit<Schema<"TraceQuery">, "cursor">;
export type Request = Schema<"TracedRequest">;

export const ROWS_MAX = 200;
const PAGES_PER_POLL_MAX = 4;

interface Trace {
  cursor: string;
  /** Newest first. */
  requests: Request[];
  seen: number;
  dropped: number;
  gaps: Schema<"TraceGap">[];
}

const EMPTY: Trace = { cursor: "", requests: [], seen: 0, dropped: 0, gaps: [] };

/** Collects the requests that match a filter. A change of the filter or of `generation` starts again. */
export function useTrace(filter: Filter, isPaused: boolean, generation: number): Trace & { error?: Error } {
  const key = JSON.stringify([filter, generation]);
  const state = useRef({ key, trace: EMPTY });
  if (state.current.key !== key) state.current = { key, trace: EMPTY };
  const current = state.current;
  // Requests during a pause are skipped.
  if (isPaused) current.trace = { ...current.trace, cursor: "" };

  const poll = async (signal: AbortSignal): Promise<void> => {
    for (let count = 0; count < PAGES_PER_POLL_MAX; count++) {
      const page = await api.post("/v1/trace", { body: { ...filter, cursor: current.trace.cursor }, signal });
      current.trace = {
        cursor: page.cursor,
        requests: [...page.requests.reverse(), ...current.trace.requests].slice(0, ROWS_MAX),
        seen: current.trace.seen + page.requests.length,
        dropped: current.trace.dropped + page.dropped,
        gaps: page.gaps,
      };
      if (!page.has_more) return;
    }
  };
  const { error } = useLoad(isPaused ? null : poll, [key], { pollMs: POLL_MS });
  return { ...current.trace, error };
}
