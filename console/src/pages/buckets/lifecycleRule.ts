// Maps a lifecycle rule to the fields of its form and back.
import { plural } from "../../lib/format";
import type { LifecycleConditions, LifecycleRule, Transition } from "../../s3/settings";

/** A number of days is a string, and "" means that the rule has no such action. */
export interface RuleFields {
  id: string;
  isEnabled: boolean;
  prefix: string;
  expireDays: string;
  noncurrentDays: string;
  abortDays: string;
  transitionDays: string;
  transitionClass: string;
}

export const TRANSITION_CLASSES = ["STANDARD_IA", "INTELLIGENT_TIERING", "ONEZONE_IA", "GLACIER_IR"];

export const NEW_RULE: LifecycleRule = { Status: "Enabled", Filter: {} };

export function conditionsOf(rule: LifecycleRule): LifecycleConditions {
  return rule.Filter?.And ?? rule.Filter ?? { Prefix: rule.Prefix };
}

// The form edits the first transition that has an age. Others are kept as they are.
function editedTransition(rule: LifecycleRule): Transition | undefined {
  return rule.Transitions?.find((transition) => transition.Days !== undefined);
}

export function fieldsOf(rule: LifecycleRule): RuleFields {
  const text = (days?: number) => days?.toString() ?? "";
  const transition = editedTransition(rule);
  return {
    id: rule.ID ?? "",
    isEnabled: rule.Status === "Enabled",
    prefix: conditionsOf(rule).Prefix ?? "",
    expireDays: text(rule.Expiration?.Days),
    noncurrentDays: text(rule.NoncurrentVersionExpiration?.NoncurrentDays),
    abortDays: text(rule.AbortIncompleteMultipartUpload?.DaysAfterInitiation),
    transitionDays: text(transition?.Days),
    transitionClass: transition?.StorageClass ?? "STANDARD_IA",
  };
}

/** A filter with several conditions needs `And`, in which tags are a list. */
function withPrefix(rule: LifecycleRule, prefix: string): LifecycleRule {
  if (!rule.Filter) return { ...rule, Prefix: prefix };
  const conditions = { ...conditionsOf(rule) };
  delete conditions.Prefix;
  if (Object.keys(conditions).length === 0) return { ...rule, Filter: { Prefix: prefix } };
  const { Tag: tag, ...others } = conditions;
  return { ...rule, Filter: { And: { Prefix: prefix, ...others, ...(tag && { Tags: [tag] }) } } };
}

/** Changes only the elements whose fields differ from the rule; all others stay as they are. */
export function applyFields(original: LifecycleRule, fields: RuleFields): LifecycleRule {
  const before = fieldsOf(original);
  const rule = { ...(fields.prefix === before.prefix ? original : withPrefix(original, fields.prefix)) };
  rule.ID = fields.id || undefined;
  rule.Status = fields.isEnabled ? "Enabled" : "Disabled";
  if (fields.expireDays !== before.expireDays) {
    rule.Expiration = fields.expireDays ? { Days: Number(fields.expireDays) } : undefined;
  }
  if (fields.noncurrentDays !== before.noncurrentDays) {
    rule.NoncurrentVersionExpiration = fields.noncurrentDays
      ? { ...original.NoncurrentVersionExpiration, NoncurrentDays: Number(fields.noncurrentDays) }
      : undefined;
  }
  if (fields.abortDays !== before.abortDays) {
    rule.AbortIncompleteMultipartUpload = fields.abortDays
      ? { DaysAfterInitiation: Number(fields.abortDays) }
      : undefined;
  }
  if (fields.transitionDays !== before.transitionDays || fields.transitionClass !== before.transitionClass) {
    const edited = editedTransition(original);
    const transitions = (original.Transitions ?? []).filter((transition) => transition !== edited);
    if (fields.transitionDays)
      transitions.unshift({ Days: Number(fields.transitionDays), StorageClass: fields.transitionClass });
    rule.Transitions = transitions.length > 0 ? transitions : undefined;
  }
  return rule;
}

function due(step: { Days?: number; NoncurrentDays?: number; Date?: string }): string {
  return step.Date ? `on ${step.Date.slice(0, 10)}` : `after ${plural(step.Days ?? step.NoncurrentDays ?? 0, "day")}`;
}

export function describeActions(rule: LifecycleRule): string[] {
  const {
    Expiration: expiration,
    NoncurrentVersionExpiration: noncurrent,
    AbortIncompleteMultipartUpload: abort,
  } = rule;
  const kept = noncurrent?.NewerNoncurrentVersions;
  return [
    ...(rule.Transitions ?? []).map((step) => `Move to ${step.StorageClass} ${due(step)}`),
    (expiration?.Days ?? expiration?.Date) && `Delete objects ${due(expiration ?? {})}`,
    expiration?.ExpiredObjectDeleteMarker && "Remove expired delete markers",
    ...(rule.NoncurrentVersionTransitions ?? []).map(
      (step) => `Move noncurrent versions to ${step.StorageClass} ${due(step)}`,
    ),
    noncurrent && `Delete noncurrent versions ${due(noncurrent)}${kept ? `, except the newest ${kept}` : ""}`,
    abort && `Abort incomplete uploads after ${plural(abort.DaysAfterInitiation, "day")}`,
  ].filter((action) => typeof action === "string");
}

/** The conditions of the filter other than its prefix. */
function describeConditions(rule: LifecycleRule): string[] {
  const { Tag: tag, Tags: tags = [], ObjectSizeGreaterThan: above, ObjectSizeLessThan: below } = conditionsOf(rule);
  return [
    ...(tag ? [tag] : tags).map(({ Key, Value }) => `Tagged ${Key}=${Value}`),
    above !== undefined && `Larger than ${plural(above, "byte")}`,
    below !== undefined && `Smaller than ${plural(below, "byte")}`,
  ].filter((condition) => typeof condition === "string");
}

export function describeScope(rule: LifecycleRule): string[] {
  const { prefix } = fieldsOf(rule);
  const conditions = [...(prefix ? [`Prefix ${prefix}`] : []), ...describeConditions(rule)];
  return conditions.length > 0 ? conditions : ["All objects"];
}

export function expiresObjects({ Expiration: expiration }: LifecycleRule): boolean {
  return (expiration?.Days ?? expiration?.Date) !== undefined;
}

export function deletesData(rule: LifecycleRule): boolean {
  return rule.Status === "Enabled" && (expiresObjects(rule) || rule.NoncurrentVersionExpiration !== undefined);
}
