// S3 has no search, so this page lists every key below a folder, and keeps those that match.
import { useEffect, useState } from "preact/hooks";
import { Button, Card, type Column, Empty, ErrorNotice, NameLink, Page, Table, Toolbar } from "../../components";
import { Timestamp } from "../../components/Timestamp";
import { formatBytes, plural } from "../../lib/format";
import { toError, useDebounced } from "../../lib/hooks";
import { navigate, useRoute } from "../../lib/router";
import { type Cursor, listPage, type Version } from "../../s3/listing";
import { folderOf, listingHref, type Location, objectHref, parentsOf, searchHref } from "./location";

/** The search pauses after this many further matches, which bounds the table and the server's work. */
const MATCHES_PER_RUN = 500;

interface Search {
  matches: Version[];
  examined: number;
  next?: Cursor;
  state: "running" | "stopped" | "complete";
  pauseAt: number;
  error?: Error;
}

/** macOS stores accents as separate characters. */
const fold = (text: string): string => text.normalize().toLowerCase();

function useSearch({ bucket, prefix }: Location, text: string) {
  const [search, setSearch] = useState<Search>({
    matches: [],
    examined: 0,
    state: "running",
    pauseAt: MATCHES_PER_RUN,
  });
  useEffect(() => {
    if (search.state !== "running") return;
    const controller = new AbortController();
    const step = async (): Promise<Search> => {
      const { entries, next } = await listPage(
        { bucket, prefix, hasFolders: false, hasVersions: false },
        search.next,
        controller.signal,
      );
      const found = entries.filter((entry): entry is Version =>
        fold(entry.key.slice(prefix.length)).includes(fold(text)),
      );
      const matches = found.length > 0 ? search.matches.concat(found) : search.matches;
      const state = !next ? "complete" : matches.length >= search.pauseAt ? "stopped" : "running";
      return { ...search, matches, next, state, examined: search.examined + entries.length };
    };
    void step()
      .catch((error: unknown): Search => ({ ...search, state: "stopped", error: toError(error) }))
      .then((result) => setSearch((last) => (last === search && !controller.signal.aborted ? result : last)));
    return () => controller.abort();
  }, [search, bucket, prefix, text]);
  const toggle = (): void =>
    setSearch({
      ...search,
      state: search.state === "running" ? "stopped" : "running",
      pauseAt: search.matches.length + MATCHES_PER_RUN,
      error: undefined,
    });
  return { ...search, toggle };
}

export function SearchPage({ bucket }: { bucket: string }) {
  const { query } = useRoute();
  const location = { bucket, prefix: folderOf(query.get("prefix") ?? ""), showsDeleted: false };
  const typed = query.get("text") ?? "";
  const text = useDebounced(typed, 400);
  return (
    <Page
      title="Find by name"
      parents={parentsOf(location, `${location.prefix}*`)}
      description="Searches the current objects in this folder and all its subfolders."
    >
      <Card flush>
        <Toolbar
          label="Name or path contains"
          search={typed}
          onSearch={(next) => navigate(searchHref(location, next), { replace: true })}
        />
        {text === "" ? (
          <Empty icon="search" title="Enter a part of a name">
            Case does not matter, and there are no wildcards.
          </Empty>
        ) : (
          <Results key={searchHref(location, text)} location={location} text={text} />
        )}
      </Card>
    </Page>
  );
}

const STATES = { running: "Searching", stopped: "Stopped before the end", complete: "Finished" };

function Results({ location, text }: { location: Location; text: string }) {
  const { matches, examined, state, error, toggle } = useSearch(location, text);
  const hrefOf = ({ key, size }: Version): string => {
    const folder = { ...location, prefix: folderOf(key) };
    return key.endsWith("/") && size === 0 ? listingHref(folder) : objectHref(folder, key);
  };
  const columns: Column<Version>[] = [
    { header: "Name", cell: (row) => <NameLink value={row.key.slice(location.prefix.length)} href={hrefOf(row)} /> },
    { header: "Size", kind: "number", cell: ({ size }) => formatBytes(size) },
    { header: "Modified", cell: ({ modifiedMs }) => <Timestamp ms={modifiedMs} /> },
  ];
  return (
    <>
      <div class="card-body stack">
        <div class="row">
          {state !== "complete" && (
            <Button small onClick={toggle}>
              {state === "running" ? "Stop" : "Continue"}
            </Button>
          )}
          {state === "running" && <span class="spinner muted" />}
          <p role="status">
            {STATES[state]}: {plural(matches.length, "match", "matches")} among {plural(examined, "object")}.
          </p>
        </div>
        <ErrorNotice error={error} />
      </div>
      {matches.length > 0 && (
        <Table
          dense
          label="Matches"
          columns={columns}
          rows={matches}
          rowKey={({ key }) => key}
          summary={({ size }) => formatBytes(size)}
        />
      )}
    </>
  );
}
