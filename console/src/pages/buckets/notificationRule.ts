// Converts between a notification rule and its form. A field that the user leaves alone keeps its stored text.
import type { Schema } from "../../api/client";
import type { NotificationRule } from "../../s3/notifications";

export type Target = Schema<"BucketNotifications">["targets"][number];

export interface Fields {
  id: string;
  arn: string;
  events: string[];
  prefix: string;
  suffix: string;
}

export const FILTERS = ["prefix", "suffix"] as const;

const isMinio = (arn: string): boolean => arn.startsWith("arn:minio:");

export function targetName(arn: string): string {
  return arn.split(":").at(isMinio(arn) ? -2 : -1) ?? "";
}

/** The ARNs that can replace `arn`. They keep its form, which determines the meaning of events and filters. */
export function arnChoices(arn: string, targets: Target[]): string[] {
  const others = targets.filter(({ name }) => name !== targetName(arn));
  return [arn, ...others.map((target) => (isMinio(arn) ? target.minio_arn : arn.replace(/[^:]*$/, target.name)))];
}

/** Filter values are form-encoded at AWS, but not at MinIO. */
function decodeFilter(arn: string, value: string): string {
  return isMinio(arn) ? value : (new URLSearchParams(`value=${value.replaceAll("&", "%26")}`).get("value") ?? "");
}

function encodeFilter(arn: string, text: string): string {
  return isMinio(arn) ? text : new URLSearchParams({ "": text }).toString().slice(1).replaceAll("%2F", "/");
}

export function fieldsOf(rule: NotificationRule): Fields {
  const arn = rule.Queue ?? rule.Topic ?? rule.CloudFunction ?? "";
  const filter = (name: string): string =>
    decodeFilter(arn, rule.Filter?.S3Key?.FilterRules?.find(({ Name }) => Name.toLowerCase() === name)?.Value ?? "");
  return { id: rule.Id ?? "", arn, events: rule.Events ?? [], prefix: filter("prefix"), suffix: filter("suffix") };
}

export function applyFields(original: NotificationRule, fields: Fields): NotificationRule {
  const stored = fieldsOf(original);
  let filters = original.Filter?.S3Key?.FilterRules ?? [];
  for (const name of FILTERS) {
    if (fields[name] === stored[name]) continue;
    filters = filters.filter(({ Name }) => Name.toLowerCase() !== name);
    if (fields[name]) filters.push({ Name: name, Value: encodeFilter(fields.arn, fields[name]) });
  }
  return {
    ...original,
    Id: fields.id || undefined,
    [original.element.replace("Configuration", "")]: fields.arn,
    Events: fields.events,
    Filter: filters.length > 0 ? { S3Key: { FilterRules: filters } } : undefined,
  };
}
