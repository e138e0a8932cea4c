import { useState } from "preact/hooks";
import type { Schema } from "../../api/client";
import { sendJson } from "../../api/http";
import { currentUser } from "../../api/session";
import { Button, CodeBlock, Dialog, ErrorNotice, Name, Select } from "../../components";
import { formatDuration, formatTime } from "../../lib/format";
import { useAction } from "../../lib/hooks";
import type { ObjectId } from "../../s3/object";

const DURATIONS: [seconds: number, label: string][] = [
  [900, "15 minutes"],
  [3600, "1 hour"],
  [12 * 3600, "12 hours"],
  [86400, "1 day"],
  [2 * 86400, "2 days"],
  [7 * 86400, "7 days"],
];

export function ShareDialog({ id, onClose }: { id: ObjectId; onClose: () => void }) {
  // A link cannot outlast the credentials that sign it.
  const secondsMax = currentUser().share_seconds_max;
  const options = DURATIONS.filter(([seconds]) => seconds <= secondsMax).map(([seconds, label]) => ({
    value: String(seconds),
    label,
  }));
  if (options.length === 0) options.push({ value: String(secondsMax), label: formatDuration(secondsMax) });
  const [seconds, setSeconds] = useState(options.slice(0, 2).at(-1)?.value ?? "");
  const [link, setLink] = useState<Schema<"ShareLink">>();
  const create = useAction(async () => {
    const body: Schema<"CreateShareLink"> = {
      bucket: id.bucket,
      key: id.key,
      version_id: id.versionId,
      seconds: Number(seconds),
    };
    setLink(await sendJson<Schema<"ShareLink">>("POST", "share", body));
  });
  const footer = (
    <>
      <Button onClick={onClose}>Close</Button>
      <Button type="submit" variant={link ? "default" : "primary"} busy={create.busy}>
        Create link
      </Button>
    </>
  );
  return (
    <Dialog title="Share a link" footer={footer} onSubmit={create.run} onClose={onClose}>
      <p>
        Anyone with the link can download {id.versionId && "this version of "}
        <span class="strong">
          <Name value={id.key} />
        </span>{" "}
        without signing in.
      </p>
      <Select
        label="Expires after"
        hint="The link stops working earlier if you lose access to the object, or if your credentials expire or are disabled."
        options={options}
        value={seconds}
        onChange={(value) => {
          setSeconds(value);
          setLink(undefined);
        }}
      />
      <div role="status">
        {link && <CodeBlock title={`Link, valid until ${formatTime(link.expires_ms)}`} text={link.url} />}
      </div>
      <ErrorNotice error={create.error} />
    </Dialog>
  );
}
