// What IAM does not know about a user or group: whether it is disabled, and its link to single sign-on.
import { useState } from "preact/hooks";
import { api, type Schema } from "../../api/client";
import { can, currentUser } from "../../api/session";
import { Button, Card, Command, Facts, FormDialog, Name, Notice, toast } from "../../components";
import { formatTime } from "../../lib/format";
import { useLoad } from "../../lib/hooks";
import "./access.css";
import { accountOption, type Kind } from "./iam";

type Details = Schema<"EntityDetails">;

export function useEntityState(kind: Kind, name: string) {
  const path = { account: currentUser().account_id, name };
  const route = `/v1/accounts/{account}/${kind === "User" ? "users" : "groups"}/{name}` as const;
  return useLoad(can(`predastore:Get${kind}`) ? (signal) => api.get(route, { path, signal }) : null, [kind, name]);
}

export function ToggleUserButton({ user: { name, disabled }, onChange }: { user: Details; onChange: () => void }) {
  const [isOpen, setOpen] = useState(false);
  if (!can("predastore:SetUser")) return null;
  const verb = disabled ? "Enable" : "Disable";
  const submit = async (): Promise<void> => {
    const path = { account: currentUser().account_id, name };
    await api.post("/v1/accounts/{account}/users/{name}", { path, body: { enabled: Boolean(disabled) } });
    toast(`${verb}d the user ${name}`);
    onChange();
  };
  return (
    <>
      <Button icon={disabled ? "play" : "pause"} onClick={() => setOpen(true)}>
        {verb} user
      </Button>
      {isOpen && (
        <FormDialog
          title={`${verb} user ${name}`}
          submitLabel={`${verb} user`}
          danger={!disabled}
          onSubmit={submit}
          onClose={() => setOpen(false)}
        >
          <p>
            {disabled
              ? "The user's keys work again. Its earlier sessions stay invalid."
              : "The user's keys, share links and sessions stop working, and it cannot sign in. Keys that it has created for other users keep working. Nothing is deleted."}
          </p>
          <Command words={["predastore", "user", verb.toLowerCase(), name, accountOption()]} />
        </FormDialog>
      )}
    </>
  );
}

export function SignOnOrigin({ entity: { person, sso_group: group, disabled } }: { entity: Details }) {
  if (group !== undefined)
    return (
      <Notice>
        <p>
          People join or leave this group when they sign in, according to the provider's group{" "}
          <code>
            <Name value={group} />
          </code>
          .
        </p>
      </Notice>
    );
  if (!person) return null;
  const hasAccess = person.keys_end_ms > Date.now();
  const suspension = person.has_former_provider
    ? "Suspended, because people no longer sign in through this provider"
    : "Suspended until the next sign-in";
  return (
    <Card title="Single sign-on" description="Each sign-in updates the groups. Its time is recorded once a day.">
      <div class="person">
        <Facts
          items={[
            ["Provider", <Name value={person.provider || "Deleted"} />],
            ["Subject", <Name value={person.subject} />],
            ["Last sign-in", formatTime(person.signed_in_ms)],
            !disabled && ["Keys and links", hasAccess ? `Work until ${formatTime(person.keys_end_ms)}` : suspension],
          ]}
        />
      </div>
    </Card>
  );
}
