import { useState } from "preact/hooks";
import { api, type Schema } from "../../api/client";
import {
  Checkbox,
  Command,
  ErrorNotice,
  Facts,
  FormDialog,
  Loading,
  Message,
  Notice,
  Select,
  Table,
  toast,
} from "../../components";
import { formatBytes, formatCount, formatDuration, plural } from "../../lib/format";
import { useLoad } from "../../lib/hooks";
import { href, navigate } from "../../lib/router";
import type { Node } from "./status";

const VERBS = {
  drain: {
    label: "Drain node",
    effect: "All data moves to the other nodes, and no new data is placed on this node. Clients are not interrupted.",
    done: "Started draining",
  },
  activate: {
    label: "Activate node",
    effect: "The node returns to the ring, and data moves back to it.",
    done: "Activated",
  },
  replace: {
    label: "Replace node",
    effect: "A spare node takes this node's position in the ring, and receives its data.",
    done: "Started replacing",
  },
  remove: {
    label: "Remove node",
    effect: "The node leaves the cluster permanently, and cannot rejoin.",
    done: "Removed",
  },
};

/** The cluster changes while the dialog is open, and a dry run fails during a leader election. */
const PLAN_POLL_MS = 10_000;

export type Verb = keyof typeof VERBS;

interface Props {
  verb: Verb;
  node: Node;
  nodes: Node[];
  onClose: () => void;
}

/** Shows a dry run before the change. Overriding an objection is left to the command line. */
export function ChangeNodeDialog({ verb, node, nodes, onClose }: Props) {
  const { label, effect, done } = VERBS[verb];
  const spares = nodes.filter((each) => each.membership === "spare" && each.state === "up").map(({ name }) => name);
  const [choice, setChoice] = useState("");
  const [isConfirmedDead, setIsConfirmedDead] = useState(false);
  const mayBeDead = node.state === "down" && !node.running && (verb === "replace" || verb === "remove");
  const dead = mayBeDead && isConfirmedDead;
  const spare = verb === "replace" ? (spares.find((name) => name === choice) ?? spares[0]) : undefined;
  const lacksSpare = verb === "replace" && spare === undefined;

  const change = (dry_run: boolean, signal?: AbortSignal) =>
    api.post("/v1/nodes/{name}/{verb}", {
      path: { name: node.name, verb },
      body: { dry_run, dead, with: spare },
      signal,
    });
  const plan = useLoad(lacksSpare ? null : (signal) => change(true, signal), [verb, dead, spare], {
    pollMs: PLAN_POLL_MS,
  });
  const submit = async (): Promise<void> => {
    const { job } = await change(false);
    const progress = job !== undefined && <a href={href(["jobs"])}>Show progress</a>;
    toast(
      <>
        {done} {node.name}. {progress}
      </>,
    );
    if (verb === "remove" || dead) navigate(href(["cluster"]));
  };
  const options = [verb === "replace" && ["--with", spare ?? "NODE"], dead && "--dead"];

  return (
    <FormDialog
      title={`${label} ${node.name}`}
      submitLabel={label}
      danger={verb === "remove" || dead}
      disabled={!plan.data || plan.data.refused}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{effect}</p>
      {lacksSpare && (
        <Notice title="No spare node is up">Add a node to the cluster first, without assigning it to the ring.</Notice>
      )}
      {spare !== undefined && <Select label="Replacement" options={spares} value={spare} onChange={setChoice} />}
      {mayBeDead && (
        <Checkbox
          label="The node has failed permanently"
          hint="It is removed, and its shards are rebuilt from the other nodes."
          value={isConfirmedDead}
          onChange={setIsConfirmedDead}
        />
      )}
      {plan.data ? (
        <Plan plan={plan.data} nodes={nodes} />
      ) : plan.error ? (
        <ErrorNotice error={plan.error} />
      ) : (
        !lacksSpare && <Loading label="Planning" />
      )}
      <Command words={["predastore", "node", verb === "remove" ? "rm" : verb, node.name, options]} />
    </FormDialog>
  );
}

function Plan({ plan, nodes }: { plan: Schema<"TopologyChange">; nodes: Node[] }) {
  const { moves, failures_during, failures_after, objections = [], notes = [] } = plan;
  const targets = Object.entries(moves?.into ?? {});
  const isDown = (name: string) => nodes.some((node) => node.name === name && node.state === "down");
  const downTargets = targets.map(([name]) => name).filter(isDown);
  const tolerance = (count: number) => (count > 0 ? plural(count, "node") : "No node");
  return (
    <section class="stack" aria-label="Preview">
      {moves && (
        <div class="card card-flush">
          <div class="card-body">
            <Facts
              items={[
                ["Data to move", `${moves.estimated ? "About " : ""}${formatBytes(moves.bytes)}`],
                ["Shards to move", formatCount(moves.shards)],
                moves.seconds !== undefined && ["Estimated time", formatDuration(Math.max(1, moves.seconds))],
                failures_during !== undefined && ["Can fail meanwhile", tolerance(failures_during)],
                failures_after !== undefined && ["Can fail afterwards", tolerance(failures_after)],
              ]}
            />
          </div>
          {targets.length > 0 && (
            <Table
              dense
              label="Destinations"
              rows={targets}
              rowKey={([name]) => name}
              columns={[
                { header: "Destination", cell: ([name]) => name },
                { header: "Receives", kind: "number", cell: ([, target]) => formatBytes(target.bytes) },
                {
                  header: "Free space",
                  kind: "number",
                  cell: ([name, target]) => (isDown(name) ? "Unknown" : formatBytes(target.room_bytes)),
                },
              ]}
            />
          )}
        </div>
      )}
      {downTargets.map((name) => (
        <Notice key={name} tone="warning">
          Destination {name} is down and cannot receive data. Start it before you continue.
        </Notice>
      ))}
      {objections.map(({ reason, consent }) => (
        <Notice key={reason} tone="danger">
          <Message text={reason} /> To proceed anyway, run the command with{" "}
          <code class="nowrap">--{consent.replace("_", "-")}</code>.
        </Notice>
      ))}
      {notes.map((note) => (
        <Notice key={note}>
          <Message text={note} />
        </Notice>
      ))}
    </section>
  );
}
