// What depends on a key, and the confirmation that shows it before the key is disabled.
import { FormDialog, Name, Notice } from "../../components";
import { formatAge } from "../../lib/format";
import type { Key } from "./accessKeys";

export const LAST_USE_HINT = "Requests to other nodes can appear up to an hour late.";

export function KeyUse({ details }: Pick<Key, "details">) {
  return (
    <>
      {details?.lastUsedMs !== undefined && <p>Its last recorded use was {formatAge(details.lastUsedMs)}.</p>}
      {details?.isStandby && (
        <Notice tone="warning" title="This is a standby key">
          A standby that uses it stops copying. A failover then loses all later changes.
        </Notice>
      )}
    </>
  );
}

export function DisableKeyDialog({
  accessKey: { id, details },
  ...dialog
}: {
  accessKey: Key;
  onSubmit: () => Promise<void>;
  onClose: () => void;
}) {
  return (
    <FormDialog title="Disable access key" submitLabel="Disable access key" danger {...dialog}>
      {details?.description && (
        <p class="strong">
          <Name value={details.description} />
        </p>
      )}
      <p>
        Clients, sessions and share links that use <code>{id}</code> stop working. You can enable the key again.
      </p>
      <KeyUse details={details} />
    </FormDialog>
  );
}
