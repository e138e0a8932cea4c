// A lifecycle rule as the admin API and `predastore lifecycle` express it.
import type { Schema } from "../../api/client";
import type { Words } from "../../lib/shell";
import type { LifecycleRule, Transition } from "../../s3/settings";
import { conditionsOf, tagsOf, tagText } from "./lifecycleRule";

type Options = Schema<"LifecycleRule">;

function stepText(step: Transition): string {
  const due = step.Date?.slice(0, 10) ?? step.Days ?? step.NoncurrentDays;
  return [step.StorageClass, due, step.NewerNoncurrentVersions].filter((part) => part !== undefined).join(":");
}

/** Undefined if KEY=VALUE would misstate a tag. */
export function optionsOf(rule: LifecycleRule): Options | undefined {
  const [conditions, tags] = [conditionsOf(rule), tagsOf(rule)];
  if (tags.some(({ Key }) => Key.includes("="))) return undefined;
  return {
    enabled: rule.Status === "Enabled",
    prefix: conditions.Prefix || undefined,
    tags: tags.length > 0 ? tags.map(tagText) : undefined,
    larger_than: conditions.ObjectSizeGreaterThan,
    smaller_than: conditions.ObjectSizeLessThan,
    transitions: rule.Transitions?.map(stepText),
    expire_days: rule.Expiration?.Days,
    expire_date: rule.Expiration?.Date?.slice(0, 10),
    expire_delete_markers: rule.Expiration?.ExpiredObjectDeleteMarker,
    noncurrent_transitions: rule.NoncurrentVersionTransitions?.map(stepText),
    noncurrent_expire_days: rule.NoncurrentVersionExpiration?.NoncurrentDays,
    keep_noncurrent: rule.NoncurrentVersionExpiration?.NewerNoncurrentVersions,
    abort_upload_days: rule.AbortIncompleteMultipartUpload?.DaysAfterInitiation,
  };
}

const namesOf = (options: Options) => Object.keys(options) as (keyof Options)[];

function changedFlags(before: Options, after: Options): Words {
  return namesOf(after).map((name) => {
    const value = after[name];
    if (value === undefined || JSON.stringify(value) === JSON.stringify(before[name])) return false;
    const flag = `--${name.replaceAll("_", "-")}`;
    if (Array.isArray(value)) return value.map((item) => [flag.slice(0, -1), item]);
    return [flag, typeof value === "boolean" ? (value ? "on" : "off") : String(value)];
  });
}

/** The commands that add, change or delete one rule, if they can express it. */
export function ruleCommands(bucket: string, before?: LifecycleRule, after?: LifecycleRule): Words[] | undefined {
  const command = (verb: string, { ID = "RULE" }: LifecycleRule) => ["predastore", "lifecycle", verb, bucket, ID];
  const removal = before ? [command("rm", before)] : [];
  if (!after) return removal;
  const [old, next] = [before && optionsOf(before), optionsOf(after)];
  if (!next) return undefined;
  // `set` can neither rename a rule nor remove a setting.
  if (
    old &&
    before?.ID === after.ID &&
    namesOf(old).every((name) => old[name] === undefined || next[name] !== undefined)
  ) {
    const flags = changedFlags(old, next);
    return [[command("set", after), flags.some(Boolean) ? flags : changedFlags({}, next)]];
  }
  return [...removal, [command("create", after), changedFlags({ enabled: true }, next)]];
}
