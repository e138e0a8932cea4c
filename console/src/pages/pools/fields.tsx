// Form fields that select a pool. A cluster with one pool shows none of them until the user asks for a second one.
import { api } from "../../api/client";
import { can } from "../../api/session";
import { Checkbox, Select, TextField } from "../../components";
import { useLoad } from "../../lib/hooks";

interface Bound<Value> {
  value: Value;
  onChange: (value: Value) => void;
}

export function usePools() {
  return useLoad(can("predastore:ListPools") ? (signal) => api.get("/v1/pools", { signal }) : null, []);
}

export function useClasses() {
  return useLoad(can("predastore:ListStorageClasses") ? (signal) => api.get("/v1/classes", { signal }) : null, []);
}

export function ForceField(props: Bound<boolean>) {
  return <Checkbox label="Accept a pool that tolerates fewer node failures" {...props} />;
}

export function PoolNameField(props: Bound<string> & { hint?: string }) {
  const names = usePools().data?.pools.map(({ name }) => name);
  return <TextField label="Pool" required maxLength={15} suggestions={names} {...props} />;
}

/** The value is undefined while the cluster has no pools and the new drive does not start one. */
export function DrivePoolField({ hasPools, value, onChange }: Bound<string | undefined> & { hasPools: boolean }) {
  return (
    <>
      {!hasPools && (
        <Checkbox
          label="Use this drive only for selected buckets or storage classes"
          hint="For example, a hard disk in a cluster of SSDs."
          value={value !== undefined}
          onChange={(isSeparate) => onChange(isSeparate ? "" : undefined)}
        />
      )}
      {(hasPools || value !== undefined) && (
        <PoolNameField
          hint="An existing or a new name, such as hdd. Only an empty drive can change its pool."
          value={value ?? ""}
          onChange={onChange}
        />
      )}
    </>
  );
}

/** Shows the pool to which a transition moves the data. */
export function ClassSelect(props: Bound<string> & { label: string; options: string[]; disabled: boolean }) {
  const classes = useClasses().data?.classes;
  const options = props.options.map((value) => {
    const pool = classes?.find(({ name }) => name === value)?.pool;
    return { value, label: pool ? `${value} (pool ${pool})` : value };
  });
  return <Select {...props} options={options} />;
}
