// The columns that the targets of notifications and of replication have in common.
import { api, type Schema } from "../../api/client";
import { Button, type Column, Name, toast, toastError } from "../../components";
import { useAction } from "../../lib/hooks";

type Target = Schema<"TargetDetails">;

export const TARGET_COLUMN: Column<Target> = {
  header: "Target",
  cell: ({ name, address }) => (
    <>
      <Name value={name} />
      <p class="hint">
        <Name value={address} />
      </p>
    </>
  ),
};

export const TEST_COLUMN: Column<Target> = {
  header: "Actions",
  kind: "actions",
  cell: (target) => <TestButton target={target} />,
};

async function testTarget({ name, type }: Target): Promise<void> {
  const result = await api.post("/v1/targets/{name}/test", { path: { name }, body: { leader_only: false } });
  if (!result.delivered) throw new Error(`The test of ${name} from node ${result.node} failed: ${result.error ?? ""}`);
  toast(`Target ${name} accepted a test ${type === "s3" ? "request" : "event"} from node ${result.node}`);
}

function TestButton({ target }: { target: Target }) {
  const test = useAction(() => testTarget(target).catch(toastError));
  return (
    <Button small label={`Test ${target.name}`} busy={test.busy} onClick={test.run}>
      Test
    </Button>
  );
}
