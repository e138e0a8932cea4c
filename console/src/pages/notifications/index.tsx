import { api, type Schema } from "../../api/client";
import { can } from "../../api/session";
import { Card, type Column, Command, Empty, ErrorNotice, Loaded, Name, NameLink, Page, Table } from "../../components";
import { formatCount } from "../../lib/format";
import { POLL_MS, useLoad } from "../../lib/hooks";
import { href } from "../../lib/router";
import { AddTargetButton } from "./AddTarget";
import { DELIVERY_COLUMNS, type Subscription } from "./delivery";
import { TARGET_COLUMN, TEST_COLUMN } from "./targets";

type TargetList = Schema<"TargetList">;
type TargetRow = TargetList["targets"][number] & Schema<"DeliveryState">;
type BucketRow = Subscription & { repeatsError?: boolean; lacksTarget?: boolean };
type Row = TargetRow | BucketRow;

/** S3 targets receive no events, and are on the Replication page. */
async function fetchEventTargets(signal: AbortSignal): Promise<TargetList> {
  const list = await api.get("/v1/targets", { signal });
  return { ...list, targets: list.targets.filter(({ type }) => type !== "s3") };
}

export function NotificationsPage() {
  const targets = useLoad(fetchEventTargets, [], { pollMs: POLL_MS });
  return (
    <Page
      title="Notifications"
      description="The webhooks and message brokers that receive the events of buckets."
      actions={<AddTargetButton />}
    >
      <ErrorNotice error={targets.data && targets.error} />
      <Loaded resource={targets}>
        {(list) => (list.targets.length + list.subscriptions.length > 0 ? <Targets list={list} /> : <NoTargets />)}
      </Loaded>
    </Page>
  );
}

function NoTargets() {
  return (
    <Card flush>
      <Empty icon="bell" title="No targets">
        <div class="stack">
          <p>Add a webhook or a message broker as a target. Then add a rule in the settings of a bucket.</p>
          <Command title="Add a target" words={["predastore", "target", "create", "NAME", "URL"]} />
        </div>
      </Empty>
    </Card>
  );
}

/** Each target, followed by its buckets. */
function nestedRows({ targets, subscriptions }: TargetList): Row[] {
  // The server sorts by age, which would move the rows of busy buckets with each poll.
  const sorted = [...subscriptions].sort(
    (a, b) => Number(!a.last_error) - Number(!b.last_error) || a.bucket.localeCompare(b.bucket),
  );
  const orphans = sorted.filter((row) => !targets.some(({ name }) => name === row.target));
  return [
    ...orphans.map((row) => ({ ...row, lacksTarget: true })),
    ...targets.flatMap((target) => [
      { ...target, ...target.delivery },
      ...sorted
        .filter((row) => row.target === target.name)
        .map((row) => ({ ...row, repeatsError: row.last_error === target.delivery.last_error })),
    ]),
  ];
}

function Targets({ list }: { list: TargetList }) {
  const columns: Column<Row>[] = [
    {
      header: "Target or bucket",
      cell: (row) => ("bucket" in row ? <BucketName row={row} /> : TARGET_COLUMN.cell(row)),
    },
    ...DELIVERY_COLUMNS,
  ];
  if (can("predastore:TestTarget"))
    columns.push({ ...TEST_COLUMN, cell: (row) => "name" in row && TEST_COLUMN.cell(row) });
  const rows = nestedRows(list);
  const count = list.subscriptions.length;
  return (
    <Card
      flush
      title="Targets"
      description={list.truncated && `Only the ${formatCount(count)} oldest backlogs are listed.`}
    >
      <Table label="Targets" {...{ columns, rows }} rowKey={(row) => ("name" in row ? row.name : rows.indexOf(row))} />
      {count === 0 && <p class="table-note">No bucket has a notification rule. Add one in the bucket's settings.</p>}
    </Card>
  );
}

function BucketName({ row }: { row: BucketRow }) {
  const { bucket, bucket_deleted: isDeleted } = row;
  return (
    <div class="nested-bucket">
      <span class="muted">Bucket</span>{" "}
      {isDeleted ? (
        <Name value={bucket} />
      ) : (
        <NameLink value={bucket} href={href(["buckets", bucket, "settings"], { tab: "notifications" })} />
      )}
      {!row.has_rules && <p class="hint">{isDeleted ? "Bucket deleted" : "Rules deleted"}</p>}
      {row.lacksTarget && <p class="hint">Target {row.target} not found</p>}
    </div>
  );
}
