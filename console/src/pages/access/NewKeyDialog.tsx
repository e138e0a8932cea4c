import { currentUser } from "../../api/session";
import { Button, CodeBlock, Dialog, EndpointNote, Facts, Name, Notice } from "../../components";
import { formatTime } from "../../lib/format";
import { shellQuote } from "../../lib/shell";
import type { CreatedKey } from "./accessKeys";
import { describeLimit } from "./grants";

export function NewKeyDialog({ accessKey, onClose }: { accessKey: CreatedKey; onClose: () => void }) {
  const { id, secret, settings } = accessKey;
  const { s3_url, region } = currentUser();
  const variables = {
    AWS_ACCESS_KEY_ID: id,
    AWS_SECRET_ACCESS_KEY: secret,
    AWS_ENDPOINT_URL: s3_url,
    AWS_DEFAULT_REGION: region,
  };
  const exports = Object.entries(variables).map(([name, value]) => `export ${name}=${shellQuote(value)}`);
  return (
    <Dialog
      wide
      title="Access key created"
      onClose={onClose}
      footer={
        <Button variant="primary" onClick={onClose}>
          Done
        </Button>
      }
    >
      <Notice tone="warning">Copy the secret now. It cannot be shown again.</Notice>
      {settings && (
        <Facts
          items={[
            ["Limit", <Name value={settings.policy ? describeLimit(settings.policy) : "No limit"} />],
            ["Expires", settings.expires_ms ? formatTime(settings.expires_ms) : "Never"],
          ]}
        />
      )}
      <CodeBlock title="Access key ID" text={id} />
      <CodeBlock title="Secret access key" text={secret} />
      <CodeBlock title="Environment variables" text={exports.join("\n")} />
      <EndpointNote />
    </Dialog>
  );
}
