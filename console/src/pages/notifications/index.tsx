import { api, type Schema } from "../../api/client";
import { can } from "../../api/session";
import { Card, type Column, Command, Empty, ErrorNotice, Loaded, Name, NameLink, Page, Table } from "../../components";
import { formatCount } from "../../lib/format";
import { POLL_MS, useLoad } from "../../lib/hooks";
import { href } from "../../lib/router";
import { DELIVERY_COLUMNS, type Subscription, SUBSCRIPTION_COLUMNS } from "./delivery";
import { TARGET_COLUMN, TEST_COLUMN } from "./targets";

type TargetList = Schema<"TargetList">;
type TargetRow = TargetList["targets"][number] & Schema<"DeliveryState">;

/** S3 targets receive no events, and are on the Replication page. */
async function fetchEventTargets(signal: AbortSignal): Promise<TargetList> {
  const list = await api.get("/v1/targets", { signal });
  return { ...list, targets: list.targets.filter(({ type }) => type !== "s3") };
}

export function NotificationsPage() {
  const targets = useLoad(fetchEventTargets, [], { pollMs: POLL_MS });
  return (
    <Page title="Notifications" description="The webhooks and message brokers that receive the events of buckets.">
      <ErrorNotice error={targets.data && targets.error} />
      <Loaded resource={targets}>
        {(list) => (
          <>
            {list.targets.length > 0 ? <Targets list={list} /> : <NoTargets />}
            {list.targets.length + list.subscriptions.length > 0 && <Subscriptions list={list} />}
          </>
        )}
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

function Targets({ list }: { list: TargetList }) {
  const columns: Column<TargetRow>[] = [TARGET_COLUMN, ...DELIVERY_COLUMNS];
  if (can("predastore:TestTarget")) columns.push(TEST_COLUMN);
  const rows = list.targets.map((target) => ({ ...target, ...target.delivery }));
  return (
    <Card flush title="Targets">
      <Table label="Targets" {...{ columns, rows }} rowKey={({ name }) => name} />
    </Card>
  );
}

const BUCKET_COLUMN: Column<Subscription> = {
  header: "Bucket",
  cell: ({ bucket, bucket_deleted: isDeleted }) =>
    isDeleted ? (
      <Name value={bucket} />
    ) : (
      <NameLink value={bucket} href={href(["buckets", bucket, "settings"], { tab: "notifications" })} />
    ),
};

function Subscriptions({ list: { subscriptions, truncated } }: { list: TargetList }) {
  // The server sorts by age, which would move the rows of busy buckets with each poll.
  const rows = [...subscriptions].sort(
    (a, b) =>
      Number(!a.last_error) - Number(!b.last_error) ||
      a.bucket.localeCompare(b.bucket) ||
      a.target.localeCompare(b.target),
  );
  return (
    <Card
      flush
      title="Buckets"
      description={truncated && `Only the ${formatCount(rows.length)} oldest backlogs are listed.`}
    >
      {rows.length > 0 ? (
        <Table
          label="Buckets"
          columns={[BUCKET_COLUMN, ...SUBSCRIPTION_COLUMNS]}
          rows={rows}
          rowKey={(row) => rows.indexOf(row)}
        />
      ) : (
        <p class="table-note">No bucket has a notification rule. Add one in the bucket's settings.</p>
      )}
    </Card>
  );
}
