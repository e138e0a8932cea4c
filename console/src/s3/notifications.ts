// A bucket's notification rules. Unlike other settings, their XML and the JSON of the AWS CLI use different names.
import { request, requestXml } from "./request";
import { childrenOf, toJson, toXml } from "./xml";

export interface FilterRule {
  Name: string;
  Value: string;
}

/** The members are the rule's elements, including any that are not declared here. */
export interface NotificationRule {
  /** Such as `QueueConfiguration`. */
  element: string;
  Id?: string;
  Queue?: string;
  Topic?: string;
  CloudFunction?: string;
  Events?: string[];
  Filter?: { S3Key?: { FilterRules?: FilterRule[] } };
}

const query = { notification: "" };

export async function getNotificationRules(bucket: string): Promise<NotificationRule[]> {
  const document = await requestXml({ bucket, query });
  return childrenOf(document).map((child) => ({ ...(toJson(child) as object), element: child.localName }));
}

export async function putNotificationRules(bucket: string, rules: NotificationRule[]): Promise<void> {
  const content = rules.map(({ element, ...members }) => toXml(element, members)).join("");
  const body = `<NotificationConfiguration>${content}</NotificationConfiguration>`;
  await request({ method: "PUT", bucket, query, body });
}

export function toCliJson(rules: NotificationRule[]): string {
  const lists: Record<string, object[]> = {};
  for (const { element, Queue, Topic, CloudFunction, Filter, ...members } of rules) {
    (lists[`${element.replace("CloudFunction", "LambdaFunction")}s`] ??= []).push({
      QueueArn: Queue,
      TopicArn: Topic,
      LambdaFunctionArn: CloudFunction,
      ...members,
      Filter: Filter && { Key: Filter.S3Key },
    });
  }
  return JSON.stringify(lists);
}
