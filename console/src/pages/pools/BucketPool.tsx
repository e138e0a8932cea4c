import { useState } from "preact/hooks";
import { api } from "../../api/client";
import { bindFields, Card, Select } from "../../components";
import { type FormProps, SettingForm } from "../buckets/SettingForm";
import { ForceField, PoolNameField, usePools } from "./fields";

export function BucketPool({ bucket, can, stored, onSaved }: FormProps<string>) {
  const names = usePools().data?.pools.map(({ name }) => name);
  const [fields, setFields] = useState({ pool: stored, force: false });
  const bind = bindFields(fields, setFields);
  return (
    <Card
      title="Pool"
      description="New objects go to the drives of this pool, unless their storage class has one. Existing objects stay until they are migrated."
    >
      <SettingForm
        name="Pool"
        canSave={can("predastore:SetBucket")}
        isChanged={fields.pool !== stored}
        commands={[["predastore", "bucket", "set", bucket, "--pool", fields.pool, fields.force && "--force"]]}
        onSave={() => api.post("/v1/buckets/{name}", { path: { name: bucket }, body: fields })}
        onSaved={onSaved}
      >
        {names ? <Select label="Pool" options={names} {...bind("pool")} /> : <PoolNameField {...bind("pool")} />}
        {fields.pool !== stored && <ForceField {...bind("force")} />}
      </SettingForm>
    </Card>
  );
}
