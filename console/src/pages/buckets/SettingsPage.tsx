import { useState } from "preact/hooks";
import { api } from "../../api/client";
import { Button, Card, Command, Empty, FormDialog, Loaded, Page, Tabs, TextField, toast } from "../../components";
import { useLoad } from "../../lib/hooks";
import { href, navigate, useRoute } from "../../lib/router";
import { deleteBucket } from "../../s3/settings";
import { ReadOnlyNotice, withoutBlockedActions } from "../imports/ReadOnlyNotice";
import { BucketPolicy, PublicAccess } from "./Access";
import { s3api } from "./commands";
import { Cors } from "./Cors";
import { Encryption } from "./Encryption";
import { Lifecycle } from "./Lifecycle";
import { Protection } from "./Protection";
import type { SettingProps } from "./SettingForm";
import { Storage } from "./Storage";
import { type Can, CANNOT, usePermissions } from "./usePermissions";

/** A tab is offered to users who may read its setting. */
const TABS = [
  { id: "storage", label: "Storage", actions: ["predastore:GetBucket"], Content: Storage },
  { id: "versioning", label: "Versioning and lock", actions: ["s3:GetBucketVersioning"], Content: Protection },
  { id: "encryption", label: "Encryption", actions: ["s3:GetEncryptionConfiguration"], Content: Encryption },
  { id: "lifecycle", label: "Lifecycle", actions: ["s3:GetLifecycleConfiguration"], Content: Lifecycle },
  {
    id: "public",
    label: "Public access",
    actions: ["s3:GetBucketPolicy", "s3:GetBucketPublicAccessBlock"],
    Content: PublicAccess,
  },
  { id: "policy", label: "Policy", actions: ["s3:GetBucketPolicy"], Content: BucketPolicy },
  { id: "cors", label: "CORS", actions: ["s3:GetBucketCORS"], Content: Cors },
];

export function hasSettings(can: Can): boolean {
  return can("s3:DeleteBucket") || TABS.some(({ actions }) => actions.every(can));
}

export function SettingsPage({ bucket }: { bucket: string }) {
  const permissions = usePermissions(bucket);
  const browse = useLoad((signal) => api.get("/v1/browse", { signal }), []);
  const isImporting = browse.data?.buckets.find(({ name }) => name === bucket)?.is_importing ?? false;
  const can = withoutBlockedActions(permissions.data ?? CANNOT, isImporting);
  const [isDeleting, setDeleting] = useState(false);
  const parents = [
    { label: "Buckets", href: href(["buckets"]) },
    { label: bucket, href: href(["buckets", bucket]) },
  ];
  const actions = can("s3:DeleteBucket") && (
    <Button icon="trash" onClick={() => setDeleting(true)}>
      Delete bucket
    </Button>
  );
  return (
    <Page title="Bucket settings" parents={parents} actions={actions}>
      {isImporting && <ReadOnlyNotice />}
      <Loaded resource={permissions}>{() => <SettingTabs bucket={bucket} can={can} />}</Loaded>
      {isDeleting && <DeleteBucketDialog bucket={bucket} onClose={() => setDeleting(false)} />}
    </Page>
  );
}

function SettingTabs({ bucket, can }: SettingProps) {
  const wanted = useRoute().query.get("tab");
  const tabs = TABS.filter(({ actions }) => actions.every(can));
  const current = tabs.find(({ id }) => id === wanted) ?? tabs[0];
  if (!current) {
    return (
      <Card>
        <Empty icon="lock" title="Access denied">
          The bucket does not exist, or your policies do not allow reading its settings.
        </Empty>
      </Card>
    );
  }
  return (
    <Tabs
      label="Settings"
      tabs={tabs}
      value={current.id}
      onChange={(tab) => navigate(href(["buckets", bucket, "settings"], { tab }), { replace: true })}
    >
      <div class="settings stack">
        <current.Content bucket={bucket} can={can} />
      </div>
    </Tabs>
  );
}

function DeleteBucketDialog({ bucket, onClose }: { bucket: string; onClose: () => void }) {
  const [typed, setTyped] = useState("");
  const remove = async (): Promise<void> => {
    await deleteBucket(bucket);
    toast(`Bucket ${bucket} deleted`);
    navigate(href(["buckets"]), { replace: true });
  };
  return (
    <FormDialog
      title={`Delete bucket ${bucket}?`}
      submitLabel="Delete bucket"
      danger
      disabled={typed !== bucket}
      onSubmit={remove}
      onClose={onClose}
    >
      <p>
        The bucket must have no objects, versions or delete markers. Its settings and incomplete uploads are deleted
        with it.
      </p>
      <TextField label="Type the bucket name to confirm" autofocus value={typed} onChange={setTyped} />
      <Command words={s3api("delete-bucket", bucket)} />
    </FormDialog>
  );
}
