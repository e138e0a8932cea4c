// The bucket policy, and public access, which consists of policy statements and the public access block.
import { useState } from "preact/hooks";
import { currentUser } from "../../api/session";
import { Button, Checkbox, Notice, PolicyEditor, TextArea, formatPolicy } from "../../components";
import { useLoad } from "../../lib/hooks";
import { type PublicAccessBlock, deleteSetting, getPolicy, getSetting, putPolicy, putSetting } from "../../s3/settings";
import { asFolder, folderProblem } from "../access/grants";
import { policyCommand, s3api } from "./commands";
import { type PublicGrants, hasOtherPublicStatements, publicAccessOf, withPublicAccess } from "./publicPolicy";
import { type FormProps, SettingCard, SettingForm, type SettingProps, rejectIfChanged } from "./SettingForm";

interface Stored {
  policy: string;
  block: PublicAccessBlock;
}

const BLOCK_ALL = {
  BlockPublicAcls: true,
  IgnorePublicAcls: true,
  BlockPublicPolicy: true,
  RestrictPublicBuckets: true,
};

function storePolicy(bucket: string, policy: string): Promise<void> {
  return policy.trim() ? putPolicy(bucket, policy) : deleteSetting(bucket, "policy");
}

async function loadAccess(bucket: string): Promise<Stored> {
  const [policy, block] = await Promise.all([getPolicy(bucket), getSetting(bucket, "publicAccessBlock")]);
  return { policy, block };
}

export function PublicAccess({ bucket, can, onAccessChange }: SettingProps) {
  const access = useLoad(() => loadAccess(bucket), [bucket]);
  const onSaved = (): void => {
    access.reload();
    onAccessChange?.();
  };
  return (
    <SettingCard
      title="Public access"
      description="Choose what clients may do without signing their requests."
      resource={access}
    >
      {(stored) => <PublicAccessForm {...{ bucket, can, stored, onSaved }} />}
    </SettingCard>
  );
}

interface Choice extends PublicGrants {
  isBlocked: boolean;
}

const PRIVATE = { canRead: false, canList: false, folders: [] };

function choiceOf({ policy, block }: Stored): Choice {
  const isBlocked = block.RestrictPublicBuckets ?? false;
  return isBlocked ? { isBlocked, ...PRIVATE } : { isBlocked, ...publicAccessOf(policy) };
}

/** The requests that put a choice into effect, with their commands. */
function stepsFor(choice: Choice, bucket: string, stored: Stored) {
  const block = choice.isBlocked
    ? BLOCK_ALL
    : { ...stored.block, BlockPublicPolicy: false, RestrictPublicBuckets: false };
  const setBlock = {
    command: s3api("put-public-access-block", bucket, "--public-access-block-configuration", JSON.stringify(block)),
    run: () => putSetting(bucket, "publicAccessBlock", block),
  };
  const granted = publicAccessOf(stored.policy);
  if (
    choice.canRead === granted.canRead &&
    choice.canList === granted.canList &&
    JSON.stringify(choice.folders) === JSON.stringify(granted.folders)
  )
    return [setBlock];
  const policy = withPublicAccess(stored.policy, bucket, choice);
  const setPolicy = { command: policyCommand(bucket, policy), run: () => storePolicy(bucket, policy) };
  // The block rejects public policies, so it is lifted before the policy changes, and set afterwards.
  return choice.isBlocked ? [setPolicy, setBlock] : [setBlock, setPolicy];
}

const foldersOf = (lines: string[]): string[] => [...new Set(lines.filter((line) => line.trim()).map(asFolder))];

/** Deleting the last folder must not publish the entire bucket. */
function problemOf(lines: string[]): string | undefined {
  if (lines.length > 0 && foldersOf(lines).length === 0) return "Enter at least one folder.";
  return lines.map(folderProblem).find(Boolean);
}

function FolderFields({ lines, onChange }: { lines: string[]; onChange: (lines: string[]) => void }) {
  const isLimited = lines.length > 0;
  return (
    <>
      <Checkbox
        label="Only from some folders"
        hint={!isLimited && "Otherwise every object in the bucket is public."}
        value={isLimited}
        onChange={(isOn) => onChange(isOn ? [""] : [])}
      />
      {isLimited && (
        <TextArea
          label="Public folders"
          hint="One per line. A folder includes its subfolders."
          rows={3}
          placeholder="images/"
          error={problemOf(lines)}
          value={lines.join("\n")}
          onChange={(text) => onChange(text.split("\n"))}
        />
      )}
    </>
  );
}

function PublicAccessForm({ bucket, can, stored, onSaved }: FormProps<Stored>) {
  const before = choiceOf(stored);
  const [draft, setChoice] = useState(before);
  const choice = { ...draft, folders: foldersOf(draft.folders) };
  const steps = stepsFor(choice, bucket, stored);
  const grant = (changed: Partial<PublicGrants>): void => {
    const next = { ...draft, ...changed };
    setChoice({ ...next, isBlocked: before.isBlocked && !next.canRead && !next.canList });
  };
  const save = async (): Promise<void> => {
    await rejectIfChanged(() => loadAccess(bucket), stored);
    try {
      for (const step of steps) await step.run();
    } catch (error) {
      // A failed change must not leave the bucket less protected than it was.
      if (before.isBlocked) await putSetting(bucket, "publicAccessBlock", stored.block);
      throw error;
    }
  };
  return (
    <SettingForm
      name="Public access"
      canSave={can("s3:PutBucketPolicy") && can("s3:PutBucketPublicAccessBlock")}
      isChanged={!problemOf(draft.folders) && JSON.stringify(choice) !== JSON.stringify(before)}
      commands={problemOf(draft.folders) ? [] : steps.map(({ command }) => command)}
      onSave={save}
      onSaved={onSaved}
    >
      <Checkbox
        label="Block public access"
        hint="Policies and ACLs that grant access to everyone are rejected or ignored."
        value={choice.isBlocked}
        onChange={(isBlocked) => setChoice({ isBlocked, ...PRIVATE })}
      />
      <Checkbox
        label="Anyone can download objects"
        hint="Clients need to know an object's key. They cannot list, upload or delete objects."
        value={choice.canRead}
        onChange={(canRead) => grant({ canRead, folders: canRead ? publicAccessOf(stored.policy).folders : [] })}
      />
      {draft.canRead && <FolderFields lines={draft.folders} onChange={(folders) => grant({ folders })} />}
      <Checkbox
        label="Anyone can list objects"
        hint="The keys and sizes of all objects become public."
        value={choice.canList}
        onChange={(canList) => grant({ canList })}
      />
      {hasOtherPublicStatements(stored.policy) && !choice.isBlocked && (
        <Notice tone="warning">
          Other statements of the bucket policy also grant access to everyone. Review them on the Policy tab.
        </Notice>
      )}
    </SettingForm>
  );
}

export function BucketPolicy({ bucket, can, onAccessChange }: SettingProps) {
  const policy = useLoad(() => getPolicy(bucket), [bucket]);
  const onSaved = (): void => {
    policy.reload();
    onAccessChange?.();
  };
  return (
    <SettingCard
      title="Bucket policy"
      description="Allow or deny access to this bucket, in addition to the policies of users and roles."
      resource={policy}
    >
      {(stored) => <PolicyForm {...{ bucket, can, stored, onSaved }} />}
    </SettingCard>
  );
}

function examplePolicy(bucket: string): string {
  const statement = {
    Effect: "Allow",
    Principal: { AWS: `arn:aws:iam::${currentUser().account_id}:user/NAME` },
    Action: "s3:GetObject",
    Resource: `arn:aws:s3:::${bucket}/*`,
  };
  return JSON.stringify({ Version: "2012-10-17", Statement: [statement] }, null, 2);
}

function PolicyForm({ bucket, can, stored, onSaved }: FormProps<string>) {
  const [text, setText] = useState(formatPolicy(stored));
  const canSave = can("s3:PutBucketPolicy");
  const isEmpty = text.trim() === "";
  const save = async (): Promise<void> => {
    await rejectIfChanged(() => getPolicy(bucket), stored);
    await storePolicy(bucket, text);
  };
  return (
    <SettingForm
      name="Bucket policy"
      canSave={canSave}
      isChanged={
        text.trim() !== formatPolicy(stored).trim() && text !== stored && (!isEmpty || can("s3:DeleteBucketPolicy"))
      }
      commands={isEmpty && !stored ? [] : [policyCommand(bucket, text)]}
      onSave={save}
      onSaved={onSaved}
    >
      <PolicyEditor kind="bucket" bucket={bucket} value={text} onChange={canSave ? setText : undefined} />
      {isEmpty && (
        <div class="row spread">
          <p class="hint">{stored ? "Saving an empty document deletes the policy." : "This bucket has no policy."}</p>
          {canSave && (
            <Button small onClick={() => setText(examplePolicy(bucket))}>
              Insert an example
            </Button>
          )}
        </div>
      )}
    </SettingForm>
  );
}
