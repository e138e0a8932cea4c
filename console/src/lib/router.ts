// Routes are stored in the URL fragment, so they need no support from a reverse proxy and stay out of its logs.
import { Store, useStore } from "./store";

export interface Route {
  /** The decoded segments: `#/buckets/photos` is `["buckets", "photos"]`. */
  path: string[];
  query: URLSearchParams;
}

export type Query = Record<string, string | number | boolean | undefined>;

/** Returns `?a=b&c=d`, or "" without parameters. Spaces become %20, and undefined values are omitted. */
export function queryString(query: Query = {}): string {
  const pairs = Object.entries(query).flatMap(([name, value]) =>
    value === undefined ? [] : [`${encodeURIComponent(name)}=${encodeURIComponent(value)}`],
  );
  return pairs.length > 0 ? `?${pairs.join("&")}` : "";
}

export function href(path: string[], query?: Query): string {
  return `#/${path.map(encodeURIComponent).join("/")}${queryString(query)}`;
}

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

function parseRoute(): Route {
  const [path = "", ...query] = location.hash.slice(1).split("?");
  return { path: path.split("/").filter(Boolean).map(decodeSegment), query: new URLSearchParams(query.join("?")) };
}

const route = new Store(parseRoute());
addEventListener("hashchange", () => route.set(parseRoute()));

/** Opens a target from `href`. With `replace`, it adds no history entry. */
export function navigate(target: string, { replace = false } = {}): void {
  history[replace ? "replaceState" : "pushState"](null, "", target);
  route.set(parseRoute());
}

export function useRoute(): Route {
  return useStore(route);
}
