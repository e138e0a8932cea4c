import { useState } from "preact/hooks";
import {
  Badge,
  Button,
  Card,
  CopyButton,
  Empty,
  ErrorNotice,
  ErrorState,
  Facts,
  Loading,
  Name,
  Notice,
  Page,
  Tabs,
} from "../../components";
import { capitalize, formatBytes, formatCount, formatTime } from "../../lib/format";
import { useLoad } from "../../lib/hooks";
import { navigate } from "../../lib/router";
import { type ObjectId, type ObjectInfo, headObject } from "../../s3/object";
import { DELETE_MARKER, hasStatus } from "../../s3/request";
import { usePermissions } from "../buckets/usePermissions";
import { DeleteDialog } from "./DeleteDialog";
import { downloadObject } from "./download";
import { type Location, baseName, listingHref, objectHref, parentsOf } from "./location";
import { Placement } from "./Placement";
import { Preview } from "./Preview";
import { ShareDialog } from "./ShareDialog";
import { Tags } from "./Tags";
import { Versions } from "./Versions";

interface Props {
  id: ObjectId;
  location: Location;
  isVersioned: boolean;
  tab: string | null;
  /** Called after a change that the listing shows. */
  onChange: () => void;
}

export function ObjectPage({ id, location, isVersioned, tab, onChange }: Props) {
  const { bucket, key, versionId } = id;
  const permissions = usePermissions(bucket, key);
  const can = permissions.data ?? (() => false);
  // Selecting a version selects the version's action too: s3:GetObjectVersionTagging.
  const canOnThis = (action: string) => can(versionId ? action.replace("Object", "ObjectVersion") : action);
  const canRead = canOnThis("s3:GetObject");
  const [changes, setChanges] = useState(0);
  const head = useLoad(canRead ? (signal) => headObject(id, signal) : null, [id, changes]);
  const info = head.data;
  const isMissing = hasStatus(head.error, 404, 405);
  const [dialog, setDialog] = useState<"share" | "delete">();
  const hasVersions = isVersioned && can("s3:ListBucketVersions");

  const tabs = [
    canRead && !isMissing && { id: "preview", label: "Preview" },
    hasVersions && { id: "versions", label: "Versions" },
    canOnThis("s3:GetObjectTagging") && !isMissing && { id: "tags", label: "Tags" },
    can("predastore:GetObjectPlacement") && !isMissing && { id: "placement", label: "Placement" },
  ].filter((each) => each !== false);
  const current = (tabs.find((each) => each.id === tab) ?? tabs[0])?.id;
  const show = (version: string | undefined, shown: string | undefined) =>
    navigate(objectHref(location, key, { version, tab: shown }), { replace: true });
  const onVersionsChange = (): void => {
    show(undefined, "versions");
    setChanges(changes + 1);
    onChange();
  };

  const actions = !isMissing && (
    <>
      {!versionId && can("s3:DeleteObject") && (
        <Button icon="trash" onClick={() => setDialog("delete")}>
          Delete
        </Button>
      )}
      {canRead && (
        <>
          <Button icon="link" onClick={() => setDialog("share")}>
            Share
          </Button>
          <Button variant="primary" icon="download" onClick={() => downloadObject(id)}>
            Download
          </Button>
        </>
      )}
    </>
  );
  // The last breadcrumb leads back to the search that the user came from.
  const parents = parentsOf(location, key).map((parent, index, all) =>
    index === all.length - 1 ? { ...parent, href: listingHref(location) } : parent,
  );
  return (
    <Page
      title={baseName(key)}
      parents={parents}
      actions={actions}
      badges={hasStatus(head.error, 404) && head.error.code === DELETE_MARKER && <Badge>Deleted</Badge>}
    >
      {versionId && (
        <Notice>
          <p>
            Showing version <code>{versionId}</code>.{" "}
            <a href={objectHref(location, key, { tab: current })}>Show the current version</a>
          </p>
        </Notice>
      )}
      {!permissions.data ? (
        <Card>
          {permissions.error ? <ErrorState error={permissions.error} onRetry={permissions.reload} /> : <Loading />}
        </Card>
      ) : current === undefined ? (
        <Card>
          <Empty icon={isMissing ? "search" : "lock"} title={isMissing ? "Object not found" : "Access denied"}>
            {isMissing ? "The bucket has no object with the key " : "Your policies do not allow reading "}
            <Name value={key} />.
          </Empty>
        </Card>
      ) : (
        <div class={canRead && !isMissing ? "object-layout" : undefined}>
          <Tabs label="Object" tabs={tabs} value={current} onChange={(shown) => show(versionId, shown)}>
            {current === "preview" && (
              <Card flush>
                {info ? (
                  <Preview id={id} info={info} />
                ) : head.error ? (
                  <ErrorState error={head.error} onRetry={head.reload} />
                ) : (
                  <Loading />
                )}
              </Card>
            )}
            {current === "versions" && <Versions {...{ id, location, can }} onChange={onVersionsChange} />}
            {current === "tags" && <Tags key={versionId} id={id} canEdit={canOnThis("s3:PutObjectTagging")} />}
            {current === "placement" && <Placement key={versionId} id={id} />}
          </Tabs>
          {info && <Details id={id} info={info} />}
          {!isMissing && current !== "preview" && <ErrorNotice error={head.error} />}
        </div>
      )}
      {dialog === "share" && <ShareDialog id={id} onClose={() => setDialog(undefined)} />}
      {dialog === "delete" && (
        <DeleteDialog
          {...{ bucket, isVersioned }}
          entries={[{ kind: "object", key }]}
          canDeleteVersions={hasVersions && can("s3:DeleteObjectVersion")}
          onChange={onChange}
          onDone={() => navigate(listingHref(location), { replace: true })}
          onClose={() => setDialog(undefined)}
        />
      )}
    </Page>
  );
}

function Details({ id, info }: { id: ObjectId; info: ObjectInfo }) {
  const { retention, metadata } = info;
  return (
    <div class="object-details stack">
      <Card title="Details">
        <Facts
          items={[
            [
              "Key",
              <div class="copyable">
                <Name value={id.key} />
                <CopyButton text={id.key} label="Copy the key" />
              </div>,
            ],
            [
              "Size",
              info.size < 1024 ? formatBytes(info.size) : `${formatBytes(info.size)} (${formatCount(info.size)} bytes)`,
            ],
            ["Last modified", formatTime(info.modifiedMs)],
            ["Content type", <Name value={info.contentType} />],
            info.contentEncoding !== undefined && ["Content encoding", <Name value={info.contentEncoding} />],
            ["Storage class", info.storageClass],
            ["ETag", <code>{info.etag.replaceAll('"', "")}</code>],
            info.versionId !== undefined && ["Version", <code>{info.versionId}</code>],
            retention !== undefined && [
              "Retention",
              `${capitalize(retention.mode.toLowerCase())}, until ${formatTime(retention.untilMs)}`,
            ],
            info.hasLegalHold && ["Legal hold", "On"],
            info.expiresMs !== undefined && ["Expires by lifecycle rule", formatTime(info.expiresMs)],
          ]}
        />
      </Card>
      {metadata.length > 0 && (
        <Card title="Metadata">
          <Facts items={metadata.map(([name, value]) => [name, <Name value={value} />])} />
        </Card>
      )}
    </div>
  );
}
