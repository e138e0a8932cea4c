import type { ComponentChildren } from "preact";
import { can } from "../../api/session";
import { Button, Card, Icon, Loaded, Page, Progress, stateTone, TONE_ICONS, type IconName } from "../../components";
import { capitalize, formatBytes, formatCount, formatDuration, plural } from "../../lib/format";
import { href } from "../../lib/router";
import { percentOf, Problems, StaleNotice, usageTone, useStatus, type Status } from "../cluster/status";
import { RepairCard } from "../jobs/RepairCard";
import { Activity } from "./Activity";
import "./overview.css";

export function OverviewPage() {
  const status = useStatus();
  return (
    <Page title="Overview">
      <StaleNotice status={status} />
      <Loaded resource={status}>
        {(data) => (
          <>
            <Health status={data} isStale={status.error !== undefined} />
            {data.repair_pending > 0 && can("predastore:GetHeal") && <RepairCard />}
            {data.objects === 0 && data.state !== "unavailable" && <GetStarted />}
            <Totals status={data} />
            {can("predastore:GetActivity") && <Activity />}
          </>
        )}
      </Loaded>
    </Page>
  );
}

function Health({ status, isStale }: { status: Status; isStale: boolean }) {
  const tone = isStale ? "neutral" : stateTone(status.state);
  const isAtRisk = status.state !== "healthy" && status.failures_left === 0 && status.drive_failures_left === 0;
  return (
    <section class={`card health tone-${tone}`}>
      <div class="health-summary">
        <span class="health-icon">
          <Icon name={TONE_ICONS[tone]} size={26} />
        </span>
        <div class="grow" role="status">
          <h2>{isStale ? `Last known state: ${status.state}` : capitalize(status.state)}</h2>
          <p class="muted">{status.readable ? "All data is readable." : "Some data cannot be read."}</p>
        </div>
        {status.state !== "unavailable" && (
          <div class="health-tolerance">
            <p class="hint">Can fail without data loss</p>
            <p class={isAtRisk ? "strong field-error" : "strong"}>
              {isAtRisk ? "Nothing more" : capitalize(status.may_fail)}
            </p>
          </div>
        )}
      </div>
      {status.problems.length > 0 && <Problems problems={status.problems} linkNodes />}
    </section>
  );
}

function GetStarted() {
  return (
    <Card>
      <div class="row spread">
        <div>
          <h2>No objects yet</h2>
          <p class="muted">Create a bucket and upload files, or connect an application.</p>
        </div>
        <div class="row">
          <Button icon="plug" href={href(["connect"])}>
            Connect a client
          </Button>
          <Button variant="primary" icon="bucket" href={href(["buckets"])}>
            Open buckets
          </Button>
        </div>
      </div>
    </Card>
  );
}

function Totals({ status }: { status: Status }) {
  const { usable_bytes: usable, usable_free_bytes: free } = status.capacity;
  const used = Math.max(usable - free, 0);
  const percent = percentOf(used, usable);
  const drives = status.nodes.flatMap((node) => (node.state === "up" ? node.drives : []));
  const failed = drives.filter((drive) => drive.state === "failed").length;
  const rebuild = status.drive_rebuild_seconds;
  return (
    <div class="totals">
      <Total icon="overview" label="Capacity" value={formatBytes(used)} unit={`of ${formatBytes(usable)} usable`}>
        <Progress label="Used capacity" percent={percent} tone={usageTone(percent)} />
      </Total>
      <Total icon="file" label="Objects" value={status.leader === null ? "Unknown" : formatCount(status.objects)}>
        Default coding scheme {status.rs}
      </Total>
      <Total icon="server" label="Nodes" value={formatCount(status.nodes_up)} unit={`of ${status.nodes.length} up`}>
        {status.nodes.length === 1
          ? "Single machine"
          : status.leader
            ? `Metadata leader ${status.leader}`
            : "No metadata leader"}
      </Total>
      <Total icon="drive" label="Drives" value={formatCount(drives.length - failed)} unit="online">
        {failed > 0
          ? `${plural(failed, "drive")} failed`
          : rebuild
            ? `A rebuild takes about ${formatDuration(rebuild)}`
            : `${formatBytes(status.capacity.raw_bytes)} raw capacity`}
      </Total>
    </div>
  );
}

function Total(props: { icon: IconName; label: string; value: string; unit?: string; children: ComponentChildren }) {
  return (
    <section class="card total">
      <h2>
        <Icon name={props.icon} /> {props.label}
      </h2>
      <p>
        <span class="total-value">{props.value}</span> <span class="hint nowrap">{props.unit}</span>
      </p>
      <div class="hint">{props.children}</div>
    </section>
  );
}
