import { api, type Schema } from "../../api/client";
import { can } from "../../api/session";
import { Button, Card, type Column, Message, toast, toastError } from "../../components";
import { formatDuration, plural } from "../../lib/format";
import { POLL_MS, useAction, useLoad } from "../../lib/hooks";
import type { Drive, Node } from "./status";

/** The drives' columns, and the card of the node's metadata. Both are empty without the permission. */
export function useScrub(node: Node) {
  const isAllowed = can("predastore:GetScrub");
  const list = useLoad(isAllowed ? (signal) => api.get("/v1/scrub", { signal }) : null, [], { pollMs: POLL_MS });
  const drives = (!list.error && list.data?.drives.filter((each) => each.node === node.name)) || [];
  const cell = ({ place }: Drive) => <ScrubState scrub={drives.find((each) => each.place === place)?.scrub} />;
  const columns: Column<Drive>[] = isAllowed ? [{ header: "Last scrub", cell }] : [];
  const scrub = list.error ? undefined : list.data?.metadata.find((each) => each.node === node.name)?.scrub;
  const metadata = scrub && (
    <Card title="Last metadata scrub">
      <ScrubState scrub={scrub} />
    </Card>
  );
  return { columns, metadata };
}

const damage = (findings: number): string =>
  findings > 0 ? plural(findings, "damaged shard or file", "damaged shards or files") : "no damage";

function ScrubState({ scrub }: { scrub: Schema<"Scrub"> | undefined }) {
  if (!scrub) return <span class="muted">Unknown</span>;
  const { last_pass: last, progress, problem } = scrub;
  return (
    <>
      <p class={last?.findings || scrub.overdue ? "field-error" : undefined}>
        {last ? `${formatDuration(last.age_seconds)} ago: ${damage(last.findings)}` : "None completed"}
        {scrub.overdue && " (overdue)"}
      </p>
      {progress && (
        <p class="hint">
          Running, {progress.percent}%: {damage(progress.findings)} so far
        </p>
      )}
      {problem && (
        <p class="hint">
          <Message text={problem} />
        </p>
      )}
    </>
  );
}

export function VerifyButton({ node }: { node: Node }) {
  const start = useAction(() =>
    api
      .post("/v1/drives/{node}/scrub", { path: { node: node.name }, body: { path: "" } })
      .then(() => toast(`Started a scrub of the drives of ${node.name}`), toastError),
  );
  if (node.state !== "up" || !can("predastore:StartScrub")) return null;
  return (
    <Button small icon="search" busy={start.busy} onClick={start.run}>
      Verify now
    </Button>
  );
}
