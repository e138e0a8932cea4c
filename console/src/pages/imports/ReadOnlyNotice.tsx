import { can } from "../../api/session";
import { Notice } from "../../components";
import { href } from "../../lib/router";
import type { Can } from "../buckets/usePermissions";

/** The changes that the server rejects while a bucket is being imported, whatever the policies allow. */
const BLOCKED = /^s3:((Put|Delete)Object.*|DeleteBucket|Put(BucketVersioning|BucketObjectLock.*|Lifecycle.*))$/;

export function withoutBlockedActions(isAllowed: Can, isImporting: boolean): Can {
  return (action) => isAllowed(action) && !(isImporting && BLOCKED.test(action));
}

export function ReadOnlyNotice() {
  return (
    <Notice tone="warning" title="This bucket is read-only while it is being imported">
      <p>
        Objects can be missing or outdated until the import finishes.{" "}
        {can("predastore:ListImports") && <a href={href(["imports"])}>Show the progress</a>}
      </p>
    </Notice>
  );
}
