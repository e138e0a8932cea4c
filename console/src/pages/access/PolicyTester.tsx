import { useState } from "preact/hooks";
import { api, type Schema } from "../../api/client";
import { can, currentUser } from "../../api/session";
import { bindFields, Card, Message, Notice, TextField } from "../../components";
import { useDebounced, useLoad } from "../../lib/hooks";

type Subject = Pick<Schema<"Explain">, "user" | "draft_policy" | "draft_replaces">;

const ACTIONS = [
  "GetObject",
  "PutObject",
  "DeleteObject",
  "ListBucket",
  "CreateBucket",
  "DeleteBucket",
  "ListAllMyBuckets",
];

/** Asks the server to decide a request while the user types. The page never evaluates a policy itself. */
export function useDecision(subject: Subject) {
  const [form, setForm] = useState({ action: "s3:GetObject", resource: "", user: "", context: "" });
  const request: Schema<"Explain"> = {
    action: form.action.trim(),
    resource: form.resource,
    user: form.user.trim() || undefined,
    context: form.context.split(/\s+/).filter(Boolean),
    ...subject,
  };
  const settled = useDebounced(JSON.stringify(request));
  const body = JSON.parse(settled) as Schema<"Explain">;
  const explain = (signal: AbortSignal) =>
    api.post("/v1/accounts/{account}/explain", { path: { account: currentUser().account_id }, body, signal });
  const result = useLoad(body.action && body.resource ? explain : null, [settled]);
  return { form, setForm, result, isDraft: subject.user === undefined };
}

export function PolicyTester({ decision }: { decision: ReturnType<typeof useDecision> }) {
  const { form, setForm, result, isDraft } = decision;
  if (!can("predastore:Explain")) return null;
  const bind = bindFields(form, setForm);
  const { data, error } = result;
  return (
    <Card
      title="Test access"
      description={
        isDraft ? "Uses the document in the editor, saved or not." : "Uses all policies that apply to this user."
      }
    >
      <TextField label="Action" suggestions={ACTIONS.map((action) => `s3:${action}`)} {...bind("action")} />
      <TextField label="Resource" placeholder="bucket/key" {...bind("resource")} />
      {isDraft && <TextField label="As user" placeholder="A user with only this policy" {...bind("user")} />}
      <TextField label="Condition keys" placeholder="aws:SourceIp=10.0.0.7" {...bind("context")} />
      <div role="status" aria-label="Decision">
        {data ? (
          <Notice tone={data.allowed ? "success" : "danger"} title={data.allowed ? "Allowed" : "Denied"}>
            <Message text={data.reason} />
            {data.missing_keys.length > 0 && <p>Condition keys without a value: {data.missing_keys.join(", ")}.</p>}
          </Notice>
        ) : (
          <Notice tone="neutral">
            {error ? (
              <Message text={error.message} />
            ) : form.resource ? (
              "Deciding…"
            ) : (
              "Enter a resource to see the decision."
            )}
          </Notice>
        )}
      </div>
    </Card>
  );
}
