import type { Schema } from "../../api/client";
import { Badge, Card, Command, type Tone } from "../../components";

export function secretSummary(status: Schema<"KmsStatus">): [tone: Tone, label: string, detail: string] {
  switch (status.recovery_secret) {
    case "saved":
      return ["success", "Saved", "Restores all keys that are not in Vault"];
    case "local":
      return ["warning", "Not saved", "The only known copy is on a node's own disk"];
    default:
      return ["warning", "Not saved", "Metadata backups lack the keys"];
  }
}

export function RecoverySecret({ status }: { status: Schema<"KmsStatus"> }) {
  const [tone, label, detail] = secretSummary(status);
  const exists = status.recovery_secret === "saved" || status.recovery_secret === "local";
  const title = exists
    ? "On the first machine, enter the copy that you keep away from the nodes"
    : "Create it on the first machine, and keep it away from the nodes";
  return (
    <Card
      title={
        <span class="row">
          Recovery secret <Badge tone={tone}>{label}</Badge>
        </span>
      }
      description={`${detail}. Encrypted objects cannot be read without their master key.`}
    >
      <Command title={title} words={["predastore", "secret", exists ? "confirm" : "create"]} />
    </Card>
  );
}
