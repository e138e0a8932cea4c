import { api } from "../../api/client";
import { can } from "../../api/session";
import { useStatus } from "../../api/status";
import { Card, Command, Empty, Facts, Loaded, Name, Page, OutdatedNotice } from "../../components";
import { Timestamp } from "../../components/Timestamp";
import { formatCount, formatDuration, formatRate } from "../../lib/format";
import { POLL_MS, useLoad } from "../../lib/hooks";
import { href, useRoute } from "../../lib/router";
import { BucketDetails, BucketTable } from "./buckets";
import { StandbyButtons, StandbyNotices } from "./controls";
import { Followers } from "./Followers";
import { ConfigurationProblems } from "./problems";
import { CompleteUntil, formatVersions, hasEnded, isRunning, type Standby, StandbyBadge } from "./state";

const CONTACT_POLL_MS = 5000;

/** `#/standby` and `#/standby/BUCKET`. */
export function StandbyPage() {
  const [, bucket] = useRoute().path;
  const status = useLoad((signal) => api.get("/v1/standby", { signal }), [], { pollMs: POLL_MS });
  const cluster = useStatus({ isEnabled: can("predastore:GetStatus"), pollMs: CONTACT_POLL_MS });
  const contacts = bucket === undefined ? (cluster.data?.standbys ?? []) : [];
  const isDemoted = status.data?.state === "demoted";
  const standby = isDemoted || status.data?.state === "none" ? undefined : status.data;
  const item = standby?.buckets.find((each) => each.bucket === bucket);
  const isFound = standby && (bucket === undefined || item);
  return (
    <Page
      title={bucket ?? "Standby"}
      description={
        standby ? (
          <>
            Source: <Name value={standby.endpoint} />
          </>
        ) : (
          "A copy of another site that can take over if that site is lost."
        )
      }
      parents={bucket === undefined ? undefined : [{ label: "Standby", href: href(["standby"]) }]}
      badges={isFound && !status.error && <StandbyBadge {...{ standby, item }} />}
      actions={isFound && <StandbyButtons {...{ standby, bucket }} onChange={status.reload} />}
    >
      <OutdatedNotice resource={status} />
      {standby && <StandbyNotices standby={standby} />}
      {contacts.length > 0 && <Followers contacts={contacts} />}
      <Loaded resource={status}>
        {() => {
          if (isDemoted) return <Demoted />;
          if (!standby && !can("predastore:GetStatus")) return <NoStandby />;
          if (!standby) return <Loaded resource={cluster}>{() => contacts.length === 0 && <NoStandby />}</Loaded>;
          if (bucket === undefined) return <AllBuckets standby={standby} />;
          if (item) return <BucketDetails key={bucket} {...{ standby, item }} />;
          return (
            <Card flush>
              <Empty icon="search" title="The standby does not follow this bucket" />
            </Card>
          );
        }}
      </Loaded>
    </Page>
  );
}

function Demoted() {
  return (
    <Card flush>
      <Empty icon="history" title="This cluster is demoted, and rejects writes">
        <Command title="For the next steps, run" words={["predastore", "standby", "status"]} />
      </Empty>
    </Card>
  );
}

function NoStandby() {
  return (
    <Card flush>
      <Empty icon="history" title="This cluster is not a standby">
        <div class="stack">
          <p>
            A standby follows the buckets, users and keys of another cluster, and retains the versions that are deleted
            there. The source holds no credentials for it.
          </p>
          <Command
            title="On the cluster that will hold the copy, run"
            words={["predastore", "standby", "start", "URL", "--access-key", "ID", "--secret-key-file", "FILE"]}
          />
        </div>
      </Empty>
    </Card>
  );
}

function AllBuckets({ standby }: { standby: Standby }) {
  const { earliest_rewind_ms: earliest, ended_ms: ended, limits } = standby;
  const isActive = !hasEnded(standby);
  return (
    <>
      <Card title="Copy" description={isActive && "All changes up to the time under “Complete until” are copied."}>
        <Facts
          items={[
            ["Complete until", <CompleteUntil standby={standby} />],
            standby.failed > 0 && ["Failed keys", formatCount(standby.failed)],
            ["Retained", formatVersions(standby.retained_versions, standby.retained_bytes)],
            ["Keeps deleted versions", formatDuration(standby.keep_deleted_seconds)],
            isActive &&
              earliest !== undefined && [
                "Earliest rewind",
                <Timestamp ms={Math.ceil(earliest / 1000) * 1000} hasSeconds />,
              ],
            isActive && ["Rate", isRunning(standby) ? formatRate(standby.bytes_per_second) : "–"],
            isActive && ["Rate limit", limits.bytes_per_second ? formatRate(limits.bytes_per_second) : "None"],
            isActive && ["Finds changes by", standby.feed ? "Change feed" : "Listings"],
            isActive && ["New buckets", standby.all_buckets ? "Included" : "Not included"],
            isActive && ["Users and keys", standby.identities ? "Included" : "Not included"],
            ended !== undefined && ["Ended", <Timestamp ms={ended} />],
          ]}
        />
        {isActive && standby.complete_until_ms !== undefined && (
          <Command title="If the source is lost, take over with" words={["predastore", "standby", "promote"]} />
        )}
      </Card>
      <ConfigurationProblems problems={standby.problems} />
      <BucketTable standby={standby} />
    </>
  );
}
