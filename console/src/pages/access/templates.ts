import { grantPolicy } from "./grants";

function template(label: string, ...statements: object[]) {
  const policy = { Version: "2012-10-17", Statement: statements.map((each) => ({ Effect: "Allow", ...each })) };
  return { label, document: JSON.stringify(policy, null, 2) };
}

/** Starting points for a new policy. */
export const TEMPLATES = [
  template("Read one bucket", ...grantPolicy(["my-bucket/*"], false).Statement),
  template("Read and write one bucket", ...grantPolicy(["my-bucket/*"], true).Statement),
  template("A folder for each user", ...grantPolicy(["my-bucket/${aws:username}/*"], true).Statement),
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
      "predastore:GetStandby",
      "predastore:ListReplication",
    ],
    Resource: "*",
  }),
] as const;
