import { Name, Notice } from "../../components";
import { useLoad } from "../../lib/hooks";
import { getSetting, type ReplicationRule } from "../../s3/settings";
import type { Selection } from "../../s3/survey";
import { destinationOf, prefixOf, sendsDeletes } from "./rule";

/** Undefined while they load. */
type Rules = ReplicationRule[] | "unknown" | undefined;

export function useReplicationRules(bucket: string): Rules {
  const { data, error } = useLoad(() => getSetting(bucket, "replication"), [bucket]);
  return error ? "unknown" : data && (data.Rules ?? []);
}

/** Names the destinations that a deletion of current objects reaches. Deletions of versions are never sent. */
export function ReplicaNotice({ rules = [], entries }: { rules: Rules; entries: Selection }) {
  if (rules === "unknown")
    return <p class="hint">The replication rules are unknown. If the bucket has any, replicas may be deleted too.</p>;
  const overlaps = (prefix: string) =>
    entries.some(({ kind, key }) => key.startsWith(prefix) || (kind === "folder" && prefix.startsWith(key)));
  const sending = rules.filter((rule) => rule.Status === "Enabled" && sendsDeletes(rule) && overlaps(prefixOf(rule)));
  if (sending.length === 0) return null;
  return (
    <Notice tone="warning" title="Replicas are deleted too">
      <p>
        A replication rule sends deletions to <Name value={[...new Set(sending.map(destinationOf))].join(", ")} />. If a
        destination has no versioning, its replicas are deleted permanently.
      </p>
    </Notice>
  );
}
