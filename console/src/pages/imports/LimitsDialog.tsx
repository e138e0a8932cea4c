import { useState } from "preact/hooks";
import { api, type Schema } from "../../api/client";
import { bindFields, Checkbox, Command, FormDialog, NumberField, Select } from "../../components";
import { BYTE_UNITS } from "../../lib/format";

const UNITS = BYTE_UNITS.slice(0, 4);
const UNIT_OPTIONS = UNITS.map((value) => ({ value, label: `${value}/s` }));

/** Uses the largest unit in which the rate is a whole number. */
function toFields({ bytes_per_second: rate = 0, requests_per_node: requests }: Schema<"ImportLimits">) {
  const bytes = rate || 100 * 1024 ** 2;
  const power = UNITS.findLastIndex((_, index) => bytes % 1024 ** index === 0);
  return {
    isLimited: rate > 0,
    amount: String(bytes / 1024 ** power),
    unit: UNITS[power] ?? "B",
    requests: String(requests ?? ""),
  };
}

interface Props {
  limits: Schema<"ImportLimits">;
  onChange: () => void;
  onClose: () => void;
}

export function LimitsDialog({ limits, onChange, onClose }: Props) {
  const [fields, setFields] = useState(toFields(limits));
  const bind = bindFields(fields, setFields);
  const { isLimited, amount, unit, requests } = fields;
  const body = {
    bytes_per_second: isLimited ? Number(amount) * 1024 ** UNITS.indexOf(unit) : 0,
    requests_per_node: Number(requests),
  };
  return (
    <FormDialog
      title="Import limits"
      submitLabel="Save"
      onSubmit={() => api.put("/v1/imports/limits", { body }).then(onChange)}
      onClose={onClose}
    >
      <Checkbox label="Limit the rate" hint="The limit applies to all imports together." {...bind("isLimited")} />
      {isLimited && (
        <div class="columns">
          <NumberField label="Rate" required min={1} {...bind("amount")} />
          <Select label="Unit" options={UNIT_OPTIONS} {...bind("unit")} />
        </div>
      )}
      <NumberField
        label="Requests per node"
        hint="Concurrent requests to the source, from 1 to 256."
        required
        min={1}
        max={256}
        {...bind("requests")}
      />
      <Command
        words={["predastore", "import", "limit", "--rate", isLimited ? amount + unit : "0", "--requests", requests]}
      />
    </FormDialog>
  );
}
