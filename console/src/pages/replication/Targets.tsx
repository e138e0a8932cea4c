import { api, type Schema } from "../../api/client";
import { can } from "../../api/session";
import { Card, type Column, Command, Empty, LoadedTable, Name } from "../../components";
import { POLL_MS, useLoad } from "../../lib/hooks";
import { AddTargetButton } from "../notifications/AddTarget";
import { TARGET_COLUMN, TEST_COLUMN } from "../notifications/targets";

const COLUMNS: Column<Schema<"TargetDetails">>[] = [
  TARGET_COLUMN,
  { header: "Destination in rules", cell: ({ arn }) => <Name value={arn} /> },
  { header: "Accounts", cell: ({ accounts }) => <Name value={accounts.includes("*") ? "All" : accounts.join(", ")} /> },
];

export function Targets() {
  const targets = useLoad(
    (signal) => api.get("/v1/targets", { signal }).then((list) => list.targets.filter(({ type }) => type === "s3")),
    [],
    { pollMs: POLL_MS },
  );
  const columns = can("predastore:TestTarget") ? [...COLUMNS, TEST_COLUMN] : COLUMNS;
  const key = ["--user", "ACCESS_KEY", "--password-file", "FILE"];
  const empty = (
    <Empty icon="globe" title="No S3 targets">
      <Command title="Add a target" words={["predastore", "target", "create", "NAME", "s3+https://HOST/BUCKET", key]} />
    </Empty>
  );
  return (
    <Card flush title="Targets" actions={<AddTargetButton isS3 />}>
      <LoadedTable label="Targets" resource={targets} {...{ columns, empty }} rowKey={({ name }) => name} />
    </Card>
  );
}
