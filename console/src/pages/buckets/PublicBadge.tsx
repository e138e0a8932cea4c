import { Badge } from "../../components";

export function PublicBadge({ label = "Public" }: { label?: string }) {
  return (
    <span title="A policy or ACL of the bucket grants access to everyone.">
      <Badge tone="warning" icon="globe">
        {label}
      </Badge>
    </span>
  );
}
