import { currentUser } from "../../api/session";
import type { Words } from "../../lib/shell";

/** Without the endpoint, the AWS CLI would send the request to AWS. */
export function aws(...words: Words): Words {
  return ["aws", "--endpoint-url", currentUser().s3_url, words];
}

export function s3api(operation: string, bucket: string, ...options: Words): Words {
  return aws("s3api", operation, "--bucket", bucket, options);
}

export function versioningCommand(bucket: string, status: string): Words {
  return s3api("put-bucket-versioning", bucket, "--versioning-configuration", `Status=${status}`);
}

/** An empty policy is deleted. */
export function policyCommand(bucket: string, policy: string): Words {
  // A line break between tokens is white space in JSON, and none can be inside a string.
  const oneLine = policy.replace(/\s*\n\s*/g, " ").trim();
  return oneLine ? s3api("put-bucket-policy", bucket, "--policy", oneLine) : s3api("delete-bucket-policy", bucket);
}
