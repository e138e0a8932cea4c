// Usage, quota and coding scheme, which the admin API provides.
import { useState } from "preact/hooks";
import { type Schema, api } from "../../api/client";
import { Card, Checkbox, Facts, Loaded, Progress, Select, TextField } from "../../components";
import { formatBytes, formatCount, formatNumber, formatTime, plural } from "../../lib/format";
import { useLoad } from "../../lib/hooks";
import { type FormProps, SettingForm, type SettingProps } from "./SettingForm";

type Bucket = Schema<"Bucket">;

const UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

function setBucket(name: string, body: Schema<"SetBucket">): Promise<Bucket> {
  return api.post("/v1/buckets/{name}", { path: { name }, body });
}

export function Storage({ bucket, can }: SettingProps) {
  const details = useLoad((signal) => api.get("/v1/buckets/{name}", { path: { name: bucket }, signal }), [bucket]);
  return (
    <Loaded resource={details}>
      {(stored) => (
        <>
          <Usage bucket={stored} />
          <Card
            title="Quota"
            description="Writes are rejected when objects, noncurrent versions and incomplete uploads together would exceed the quota."
          >
            <QuotaForm {...{ bucket, can, stored }} onSaved={details.reload} />
          </Card>
          <Card
            title="Coding scheme"
            description="New objects are split into data and parity shards. Existing objects keep their scheme until they are migrated."
          >
            <SchemeForm {...{ bucket, can, stored }} onSaved={details.reload} />
          </Card>
        </>
      )}
    </Loaded>
  );
}

function Usage({ bucket }: { bucket: Bucket }) {
  const {
    objects,
    object_bytes: bytes = 0,
    noncurrent_bytes: noncurrent = 0,
    part_bytes: parts = 0,
    quota_bytes: quota,
  } = bucket;
  const used = bytes + noncurrent + parts;
  const isCounted = objects !== undefined;
  return (
    <Card title="Usage">
      <Facts
        items={[
          ["Objects", isCounted ? formatCount(objects) : "Counting"],
          isCounted && ["Size", formatBytes(bytes)],
          isCounted &&
            bucket.versioning !== "off" && [
              "Noncurrent versions",
              `${formatCount(bucket.noncurrent_versions ?? 0)} (${formatBytes(noncurrent)})`,
            ],
          isCounted && ["Incomplete uploads", formatBytes(parts)],
          ["Created", formatTime(bucket.created_ms)],
        ]}
      />
      {isCounted && quota > 0 && (
        <div class="stack tight">
          <Progress
            label="Quota in use"
            percent={(100 * used) / quota}
            tone={used > 0.9 * quota ? "warning" : "info"}
          />
          <p class="hint">
            {formatBytes(used)} of the {formatBytes(quota)} quota in use
          </p>
        </div>
      )}
    </Card>
  );
}

/** The largest unit in which the quota is a whole number. */
function splitQuota(bytes: number): [amount: string, unit: string] {
  if (bytes === 0) return ["100", "GiB"];
  const power = UNITS.findLastIndex((_, index) => bytes % 1024 ** index === 0);
  return [String(bytes / 1024 ** power), UNITS[power] ?? "B"];
}

function QuotaForm({ bucket, can, stored, onSaved }: FormProps<Bucket>) {
  const [isLimited, setLimited] = useState(stored.quota_bytes > 0);
  const [[amount, unit], setSize] = useState(splitQuota(stored.quota_bytes));
  const quota = isLimited ? `${amount}${unit}` : "none";
  const bytes = isLimited ? Number(amount) * 1024 ** UNITS.indexOf(unit) : 0;
  return (
    <SettingForm
      name="Quota"
      canSave={can("predastore:SetBucket")}
      isChanged={bytes !== stored.quota_bytes}
      commands={[["predastore", "bucket", "set", bucket, "--quota", quota]]}
      onSave={() => setBucket(bucket, { quota })}
      onSaved={onSaved}
    >
      <Checkbox label="Limit the size of this bucket" value={isLimited} onChange={setLimited} />
      {isLimited && (
        <div class="columns">
          <TextField
            type="number"
            label="Limit"
            required
            min={1}
            value={amount}
            onChange={(value) => setSize([value, unit])}
          />
          <Select label="Unit" options={UNITS} value={unit} onChange={(value) => setSize([amount, value])} />
        </div>
      )}
    </SettingForm>
  );
}

function SchemeForm({ bucket, can, stored, onSaved }: FormProps<Bucket>) {
  const [[data = "", parity = ""], setShards] = useState(stored.rs.split("+"));
  const rs = `${data}+${parity}`;
  const total = Number(data) + Number(parity);
  return (
    <SettingForm
      name="Coding scheme"
      canSave={can("predastore:SetBucket")}
      isChanged={rs !== stored.rs}
      commands={[["predastore", "bucket", "set", bucket, "--rs", rs]]}
      onSave={() => setBucket(bucket, { rs })}
      onSaved={onSaved}
    >
      <div class="columns">
        <TextField
          type="number"
          label="Data shards"
          required
          min={1}
          value={data}
          onChange={(value) => setShards([value, parity])}
        />
        <TextField
          type="number"
          label="Parity shards"
          required
          min={0}
          value={parity}
          onChange={(value) => setShards([data, value])}
        />
      </div>
      {Number(data) > 0 && Number(parity) >= 0 && (
        <p class="hint">
          {rs} needs {plural(total, "node or drive", "nodes or drives")},{" "}
          {Number(parity) > 0 ? `tolerates the loss of ${parity}` : "tolerates no loss"}, and uses{" "}
          {formatNumber((100 * total) / Number(data))}% of an object's size.
        </p>
      )}
    </SettingForm>
  );
}
