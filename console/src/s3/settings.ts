// Buckets, and their settings in the JSON form of the AWS CLI.
import { hasStatus, request } from "./request";
import { childrenOf, parseXml, textOf, toJson, toXml } from "./xml";

export interface Tag {
  Key: string;
  Value: string;
}

export interface Versioning {
  Status?: "Enabled" | "Suspended";
}

export interface ObjectLock {
  ObjectLockEnabled?: "Enabled";
  Rule?: { DefaultRetention: { Mode: string; Days?: number; Years?: number } };
}

export interface LifecycleConditions {
  Prefix?: string;
  Tag?: Tag;
  Tags?: Tag[];
  ObjectSizeGreaterThan?: number;
  ObjectSizeLessThan?: number;
}

export interface Transition {
  Days?: number;
  Date?: string;
  NoncurrentDays?: number;
  NewerNoncurrentVersions?: number;
  StorageClass: string;
}

export interface LifecycleRule {
  ID?: string;
  Status: "Enabled" | "Disabled";
  /** The form that preceded `Filter`. */
  Prefix?: string;
  Filter?: LifecycleConditions & { And?: LifecycleConditions };
  Expiration?: { Days?: number; Date?: string; ExpiredObjectDeleteMarker?: boolean };
  Transitions?: Transition[];
  NoncurrentVersionExpiration?: { NoncurrentDays: number; NewerNoncurrentVersions?: number };
  NoncurrentVersionTransitions?: Transition[];
  AbortIncompleteMultipartUpload?: { DaysAfterInitiation: number };
}

export interface CorsRule {
  ID?: string;
  AllowedOrigins: string[];
  AllowedMethods: string[];
  AllowedHeaders?: string[];
  ExposeHeaders?: string[];
  MaxAgeSeconds?: number;
}

export interface PublicAccessBlock {
  BlockPublicAcls?: boolean;
  IgnorePublicAcls?: boolean;
  BlockPublicPolicy?: boolean;
  RestrictPublicBuckets?: boolean;
}

export interface EncryptionRule {
  ApplyServerSideEncryptionByDefault?: { SSEAlgorithm: string; KMSMasterKeyID?: string };
  BucketKeyEnabled?: boolean;
  BlockedEncryptionTypes?: { EncryptionType: string[] };
}

export interface BucketEncryption {
  Rules?: EncryptionRule[];
}

interface Switch {
  Status: "Enabled" | "Disabled";
}

export interface ReplicationRule extends Switch {
  ID?: string;
  Priority?: number;
  /** The form that preceded `Filter`. */
  Prefix?: string;
  Filter?: { Prefix?: string; Tag?: Tag; And?: { Prefix?: string; Tags?: Tag[] } };
  SourceSelectionCriteria?: { SseKmsEncryptedObjects?: Switch };
  DeleteMarkerReplication?: Switch;
  ExistingObjectReplication?: Switch;
  Destination: { Bucket: string };
}

interface Settings {
  replication: { Role?: string; Rules?: ReplicationRule[] };
  versioning: Versioning;
  "object-lock": ObjectLock;
  lifecycle: { Rules?: LifecycleRule[] };
  cors: { CORSRules?: CorsRule[] };
  publicAccessBlock: PublicAccessBlock;
  encryption: BucketEncryption;
}

const ROOTS: Record<keyof Settings, string> = {
  replication: "ReplicationConfiguration",
  versioning: "VersioningConfiguration",
  "object-lock": "ObjectLockConfiguration",
  lifecycle: "LifecycleConfiguration",
  cors: "CORSConfiguration",
  publicAccessBlock: "PublicAccessBlockConfiguration",
  encryption: "ServerSideEncryptionConfiguration",
};

/** Part of a lifecycle configuration, although it is a header. */
export const MINIMUM_SIZE_HEADER = "x-amz-transition-default-minimum-object-size";

async function getIfSet(bucket: string, name: string): Promise<Response | undefined> {
  try {
    return await request({ bucket, query: { [name]: "" } });
  } catch (error) {
    if (hasStatus(error, 404) && error.code !== "NoSuchBucket") return undefined;
    throw error;
  }
}

async function documentOf<Setting>(response: Response | undefined): Promise<Setting> {
  return (response ? toJson(parseXml(await response.text())) : {}) as Setting;
}

/** A setting that was never stored is an empty object. */
export async function getSetting<Name extends keyof Settings>(bucket: string, name: Name): Promise<Settings[Name]> {
  return documentOf(await getIfSet(bucket, name));
}

export async function getLifecycle(bucket: string): Promise<{ rules: LifecycleRule[]; minimumSize?: string }> {
  const response = await getIfSet(bucket, "lifecycle");
  const { Rules: rules = [] } = await documentOf<Settings["lifecycle"]>(response);
  return { rules, minimumSize: response?.headers.get(MINIMUM_SIZE_HEADER) ?? undefined };
}

export async function putSetting<Name extends keyof Settings>(
  bucket: string,
  name: Name,
  value: Settings[Name],
  headers?: Record<string, string>,
): Promise<void> {
  await request({ method: "PUT", bucket, query: { [name]: "" }, headers, body: toXml(ROOTS[name], value) });
}

export async function deleteSetting(
  bucket: string,
  name: "lifecycle" | "cors" | "policy" | "encryption" | "replication",
): Promise<void> {
  await request({ method: "DELETE", bucket, query: { [name]: "" } });
}

/** The policy as it was stored, or "" if there is none. */
export async function getPolicy(bucket: string): Promise<string> {
  return (await getIfSet(bucket, "policy"))?.text() ?? "";
}

export async function putPolicy(bucket: string, policy: string): Promise<void> {
  await request({ method: "PUT", bucket, query: { policy: "" }, body: policy });
}

export function tagsOf(tagging: Element): Tag[] {
  return childrenOf(tagging, "TagSet")
    .flatMap((set) => childrenOf(set, "Tag"))
    .map((tag) => ({ Key: textOf(tag, "Key"), Value: textOf(tag, "Value") }));
}

export async function getBucketTags(bucket: string): Promise<Tag[]> {
  const response = await getIfSet(bucket, "tagging");
  return response ? tagsOf(parseXml(await response.text())) : [];
}

export async function putBucketTags(bucket: string, tags: Tag[]): Promise<void> {
  const body = tags.length > 0 ? toXml("Tagging", { TagSet: { Tag: tags } }) : undefined;
  await request({ method: body ? "PUT" : "DELETE", bucket, query: { tagging: "" }, body });
}

export async function createBucket(bucket: string, hasObjectLock: boolean): Promise<void> {
  await request({
    method: "PUT",
    bucket,
    headers: hasObjectLock ? { "x-amz-bucket-object-lock-enabled": "true" } : {},
  });
}

export async function deleteBucket(bucket: string): Promise<void> {
  await request({ method: "DELETE", bucket });
}
