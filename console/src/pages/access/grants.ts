// The policies of `predastore key create --read` and `--read-write`. They must equal those of src/api/admin/access/grants.cc.

const ARN = "arn:aws:s3:::";
const actions = (names: string): string[] => names.split(/\s+/).map((name) => `s3:${name}`);

const READ = actions(`GetObject GetObjectVersion GetObjectAttributes GetObjectVersionAttributes GetObjectTagging
  GetObjectVersionTagging GetObjectAcl GetObjectVersionAcl GetObjectRetention GetObjectLegalHold`);
const WRITE = actions(`PutObject DeleteObject PutObjectTagging DeleteObjectTagging AbortMultipartUpload
  ListMultipartUploadParts`);
const LOOKUPS = actions("GetBucketLocation GetBucketVersioning GetBucketObjectLockConfiguration");
/** Some clients name the null version in every bucket. In a versioned bucket, that would destroy history. */
const UNVERSIONED = { StringEquals: { "s3:versionid": "null" }, Null: { "predastore:BucketVersioning": "true" } };

/** Each scope is a pattern of objects, such as `photos/*` or `home/ann/*`. The bucket `*` means all buckets. */
export interface Grants {
  read: string[];
  write: string[];
}

interface Statement {
  Effect: string;
  Action: string[];
  Resource: string[];
  Condition?: object;
}

function statementsOf({ read, write }: Grants): Statement[] {
  const statements = new Map<string, Statement>();
  const allow = (Action: string[], resource: string, Condition?: object): void => {
    const id = JSON.stringify([Action, Condition]);
    const Resource = [...new Set(statements.get(id)?.Resource).add(ARN + resource)];
    statements.set(id, { Effect: "Allow", Action, Resource, Condition });
  };
  for (const scope of new Set([...read, ...write])) {
    const [reads, writes] = [read.includes(scope), write.includes(scope)];
    if (reads) allow(READ, scope);
    if (writes) allow(WRITE, scope);
    if (writes) allow(["s3:DeleteObjectVersion"], scope, UNVERSIONED);
    if (!scope.endsWith("*")) continue;
    const bucket = scope.slice(0, scope.indexOf("/"));
    const prefix = scope.slice(bucket.length + 1);
    const inPrefix = prefix === "*" ? undefined : { StringLike: { "s3:prefix": prefix } };
    if (reads) allow(actions("ListBucket ListBucketVersions"), bucket, inPrefix);
    // Some clients, such as rclone, create the bucket before every upload.
    if (writes && !inPrefix) allow(actions("CreateBucket ListBucketMultipartUploads"), bucket);
    allow(LOOKUPS, bucket);
    if (bucket === "*") allow(["s3:ListAllMyBuckets"], bucket);
  }
  return [...statements.values()];
}

export const policyOf = (grants: Grants) => ({ Version: "2012-10-17", Statement: statementsOf(grants) });

export function grantPolicy(scopes: string[], mayWrite: boolean) {
  return policyOf({ read: scopes, write: mayWrite ? scopes : [] });
}

/** With the final slash, so that `home/al` does not grant `home/alice/`. */
export const asFolder = (text: string): string => (text === "" || text.endsWith("/") ? text : `${text}/`);

export function folderProblem(text: string): string | undefined {
  if (/[*?$]/.test(text)) return "A folder cannot contain * ? or $. It includes everything below it.";
  return text.startsWith("/") ? "A folder starts without a slash, as in images/." : undefined;
}

/** Equal for two lists that differ only in the order and grouping of their resources. */
function canonical(statements: Statement[]): string {
  const rules = statements.flatMap(({ Resource, Action, Effect, Condition, ...rest }) =>
    Resource.map((resource) => JSON.stringify([resource, Action, Effect, Condition, rest])),
  );
  return [...new Set(rules)].sort().join();
}

/** The grants that generate exactly this policy. Any other policy has none, because a summary could misstate it. */
export function parseGrants(document: string): Grants | undefined {
  try {
    const { Statement: statements } = JSON.parse(document) as { Statement: Statement[] };
    const scopes = (action: string) =>
      statements
        .filter(({ Action }) => Action.includes(action))
        .flatMap(({ Resource }) => Resource.map((arn) => arn.slice(ARN.length)));
    const grants = { read: scopes("s3:GetObject"), write: scopes("s3:PutObject") };
    return statements.length > 0 && canonical(statements) === canonical(statementsOf(grants)) ? grants : undefined;
  } catch {
    // The policy language also allows single values in place of these lists.
    return undefined;
  }
}

/** For example, "Read and write: backups; Read: photos, home/ann/*". */
export function describeLimit(policy: string): string {
  if (policy === STANDBY_POLICY) return STANDBY_ACCESS;
  const grants = parseGrants(policy);
  if (!grants) return "Custom policy";
  const { read, write } = grants;
  const name = (scope: string) => (scope === "*/*" ? "all buckets" : scope.replace(/^([^/]+)\/\*$/, "$1"));
  const groups = {
    "Read and write": read.filter((scope) => write.includes(scope)),
    Read: read.filter((scope) => !write.includes(scope)),
    Write: write.filter((scope) => !read.includes(scope)),
  };
  return Object.entries(groups)
    .filter(([, scopes]) => scopes.length > 0)
    .map(([label, scopes]) => `${label}: ${scopes.map(name).join(", ")}`)
    .join("; ");
}

/** With this policy, a root key is a standby key. */
export const STANDBY_POLICY = JSON.stringify({
  Version: "2012-10-17",
  Statement: { Effect: "Allow", Action: "predastore:ReadForStandby", Resource: "*" },
});
export const STANDBY_ACCESS = "Reads all buckets and all secret keys";
