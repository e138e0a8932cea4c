const BUCKET = "arn:aws:s3:::my-bucket";
const READ = ["s3:ListBucket", "s3:GetObject"];
const WRITE = ["s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"];

function template(label: string, ...statements: object[]) {
  const policy = { Version: "2012-10-17", Statement: statements.map((each) => ({ Effect: "Allow", ...each })) };
  return { label, document: JSON.stringify(policy, null, 2) };
}

/** Starting points for a new policy. */
export const TEMPLATES = [
  template("Read one bucket", { Action: READ, Resource: [BUCKET, `${BUCKET}/*`] }),
  template("Read and write one bucket", { Action: [...READ, ...WRITE], Resource: [BUCKET, `${BUCKET}/*`] }),
  template(
    "A folder for each user",
    { Action: "s3:ListBucket", Resource: BUCKET, Condition: { StringLike: { "s3:prefix": "${aws:username}/*" } } },
    { Action: ["s3:GetObject", ...WRITE], Resource: BUCKET + "/${aws:username}/*" },
  ),
  template("Manage own access keys", {
    Action: ["iam:ListAccessKeys", "iam:CreateAccessKey", "iam:UpdateAccessKey", "iam:DeleteAccessKey"],
    Resource: "arn:aws:iam::*:user/${aws:username}",
  }),
  template("Monitor the cluster", {
    Action: [
      "predastore:GetStatus",
      "predastore:GetActivity",
      "predastore:GetHeal",
      "predastore:ListJobs",
      "predastore:ListImports",
      "predastore:GetImport",
    ],
    Resource: "*",
  }),
] as const;
