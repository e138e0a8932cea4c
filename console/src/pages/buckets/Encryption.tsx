import { useState } from "preact/hooks";
import { api } from "../../api/client";
import { can as canInCluster } from "../../api/session";
import { bindFields, Checkbox, Select, TextField } from "../../components";
import { useLoad } from "../../lib/hooks";
import { type BucketEncryption, type EncryptionRule, deleteSetting, getSetting, putSetting } from "../../s3/settings";
import { s3api } from "./commands";
import { type FormProps, rejectIfChanged, SettingCard, SettingForm, type SettingProps } from "./SettingForm";

const ALGORITHMS = [
  { value: "", label: "Cluster default" },
  { value: "AES256", label: "SSE-S3" },
  { value: "aws:kms", label: "SSE-KMS" },
];

interface Choice {
  algorithm: string;
  masterKey: string;
  blocksCustomerKeys: boolean;
}

function choiceOf(rule: EncryptionRule | undefined): Choice {
  return {
    algorithm: rule?.ApplyServerSideEncryptionByDefault?.SSEAlgorithm ?? "",
    masterKey: rule?.ApplyServerSideEncryptionByDefault?.KMSMasterKeyID ?? "",
    blocksCustomerKeys: rule?.BlockedEncryptionTypes?.EncryptionType.includes("SSE-C") ?? false,
  };
}

/** Undefined deletes the setting. `stored` supplies the elements that the form does not offer. */
function ruleOf({ algorithm, masterKey, blocksCustomerKeys }: Choice, stored?: EncryptionRule) {
  if (!algorithm && !blocksCustomerKeys) return undefined;
  const KMSMasterKeyID = (algorithm === "aws:kms" && masterKey) || undefined;
  return {
    ApplyServerSideEncryptionByDefault: algorithm ? { SSEAlgorithm: algorithm, KMSMasterKeyID } : undefined,
    BucketKeyEnabled: stored?.BucketKeyEnabled ? true : undefined,
    BlockedEncryptionTypes: blocksCustomerKeys ? { EncryptionType: ["SSE-C"] } : undefined,
  } satisfies EncryptionRule;
}

export function Encryption({ bucket, can }: SettingProps) {
  const setting = useLoad(() => getSetting(bucket, "encryption"), [bucket]);
  return (
    <SettingCard
      title="Default encryption"
      description="Applies to new objects whose request selects no encryption. Existing objects do not change."
      resource={setting}
    >
      {(stored) => <EncryptionForm {...{ bucket, can, stored }} onSaved={setting.reload} />}
    </SettingCard>
  );
}

function EncryptionForm({ bucket, can, stored, onSaved }: FormProps<BucketEncryption>) {
  const storedRule = stored.Rules?.[0];
  const [choice, setChoice] = useState(choiceOf(storedRule));
  const canListKeys = choice.algorithm === "aws:kms" && canInCluster("predastore:ListMasterKeys");
  const masterKeys = useLoad(canListKeys ? (signal) => api.get("/v1/kms/keys", { signal }) : null, []);
  const rule = ruleOf(choice, storedRule);
  const command = rule
    ? s3api(
        "put-bucket-encryption",
        bucket,
        "--server-side-encryption-configuration",
        JSON.stringify({ Rules: [rule] }),
      )
    : s3api("delete-bucket-encryption", bucket);
  const save = async (): Promise<void> => {
    await rejectIfChanged(() => getSetting(bucket, "encryption"), stored);
    await (rule ? putSetting(bucket, "encryption", { Rules: [rule] }) : deleteSetting(bucket, "encryption"));
  };
  const bind = bindFields(choice, setChoice);
  return (
    <SettingForm
      name="Default encryption"
      canSave={can("s3:PutEncryptionConfiguration")}
      isChanged={JSON.stringify(rule) !== JSON.stringify(ruleOf(choiceOf(storedRule), storedRule))}
      commands={rule || storedRule ? [command] : []}
      onSave={save}
      onSaved={onSaved}
    >
      <Select
        label="Encryption"
        options={ALGORITHMS}
        hint={
          choice.algorithm
            ? "Encrypted objects are not compressed."
            : "Objects are encrypted only if encryption is on for the whole cluster."
        }
        {...bind("algorithm")}
      />
      {choice.algorithm === "aws:kms" && (
        <TextField
          label="Master key"
          placeholder="default"
          suggestions={masterKeys.data?.keys.map(({ name }) => name)}
          {...bind("masterKey")}
        />
      )}
      <Checkbox label="Reject uploads with customer-provided keys (SSE-C)" {...bind("blocksCustomerKeys")} />
    </SettingForm>
  );
}
