// Adds and removes the statements that make a bucket public. All other statements are kept.

export interface PublicGrants {
  canRead: boolean;
  canList: boolean;
  /** Limits `canRead`. Empty for the entire bucket. */
  folders: string[];
}

interface Statement {
  Sid?: string;
  Effect?: string;
  Principal?: unknown;
  Action?: unknown;
  Resource?: string | string[];
}

interface Policy {
  Version?: string;
  Statement?: Statement | Statement[];
}

// `predastore bucket set --public` writes the same statement.
const READ_SID = "PredastorePublicRead";
const LIST_SID = "PredastorePublicList";

// Conditions can compare a number as a string, so its digits must survive: 1.0 is not 1.
function parse(text: string): Policy {
  const numbersAsStrings = text.replace(/"(?:[^"\\]|\\.)*"|(-?\d[\d.eE+-]*)/g, (token, number?: string) =>
    number ? `"${number}"` : token,
  );
  return text ? (JSON.parse(numbersAsStrings) as Policy) : { Version: "2012-10-17" };
}

function statementsOf(policy: Policy): Statement[] {
  return [policy.Statement ?? []].flat();
}

function isManaged({ Sid }: Statement): boolean {
  return Sid === READ_SID || Sid === LIST_SID;
}

export function publicAccessOf(text: string): PublicGrants {
  const statements = statementsOf(parse(text));
  const read = statements.find(({ Sid }) => Sid === READ_SID);
  const folders = [read?.Resource ?? []].flat().map((arn) => arn.replace(/^[^/]*\/?|\*$/g, ""));
  const canList = statements.some(({ Sid }) => Sid === LIST_SID);
  return { canRead: read !== undefined, canList, folders: folders.includes("") ? [] : folders };
}

/** Whether a statement that this form does not manage allows something to everyone. */
export function hasOtherPublicStatements(text: string): boolean {
  return statementsOf(parse(text)).some(
    (statement) =>
      !isManaged(statement) &&
      statement.Effect === "Allow" &&
      JSON.stringify(statement.Principal ?? "*").includes('"*"'),
  );
}

/** The changed policy, or "" if no statement remains. */
export function withPublicAccess(text: string, bucket: string, access: PublicGrants): string {
  const policy = parse(text);
  const statements = statementsOf(policy).filter((statement) => !isManaged(statement));
  const everyone = { Effect: "Allow", Principal: "*" };
  const arn = `arn:aws:s3:::${bucket}`;
  const Resource = access.folders.length > 0 ? access.folders.map((folder) => `${arn}/${folder}*`) : `${arn}/*`;
  if (access.canRead) statements.push({ Sid: READ_SID, ...everyone, Action: "s3:GetObject", Resource });
  if (access.canList) statements.push({ Sid: LIST_SID, ...everyone, Action: "s3:ListBucket", Resource: arn });
  return statements.length > 0 ? JSON.stringify({ ...policy, Statement: statements }, null, 2) : "";
}
