import { api, type Schema } from "../../api/client";
import { can, currentUser } from "../../api/session";
import { Badge, Card, type Column, LoadedTable, Name, NameLink, Notice } from "../../components";
import { useLoad } from "../../lib/hooks";
import { entityHref } from "../access/shared";
import { Lines } from "./RuleList";
import type { SettingProps } from "./SettingForm";

type Grantee = Schema<"Grantee">;

function Who({ kind, name }: Grantee) {
  if (kind === "everyone")
    return (
      <Badge tone="warning" icon="globe">
        Everyone
      </Badge>
    );
  const hasPage = kind !== "role" && can("iam:ListUsers");
  return (
    <>
      {hasPage ? (
        <NameLink value={name} href={entityHref(kind === "user" ? "User" : "Group", name)} />
      ) : (
        <Name value={name} />
      )}{" "}
      <span class="hint">{kind}</span>
    </>
  );
}

const scope = (header: string, action: "list" | "read" | "write" | "remove"): Column<Grantee> => ({
  header,
  cell: (row) => (
    <Lines lines={row[action].length > 0 ? row[action].map((prefix) => prefix || "All objects") : ["–"]} />
  ),
});

const COLUMNS: Column<Grantee>[] = [
  { header: "Who", cell: Who },
  scope("List", "list"),
  scope("Download", "read"),
  scope("Upload", "write"),
  scope("Delete", "remove"),
];

export function Grantees({ bucket }: SettingProps) {
  const path = { account: currentUser().account_id, bucket };
  const list = useLoad((signal) => api.get("/v1/accounts/{account}/grantees/{bucket}", { path, signal }), [bucket]);
  return (
    <>
      {list.data?.is_truncated && (
        <Notice tone="warning">The account has more identities than this list covers.</Notice>
      )}
      <Card
        flush
        title="Who has access"
        description="The users, groups and roles of this account, besides its root user."
      >
        <LoadedTable
          label="Who has access"
          resource={{ ...list, data: list.data?.grantees }}
          columns={COLUMNS}
          rowKey={({ kind, name }) => `${kind}/${name}`}
          empty="No user, group or role was found."
        />
      </Card>
      <p class="hint">
        The list omits other accounts, object ACLs, patterns such as *.jpg, and grants whose conditions your own
        connection does not meet. A Deny or a key's limit can exclude more. To check one request, use the test on the
        user's page.
      </p>
    </>
  );
}
