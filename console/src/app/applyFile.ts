// Warns when a request makes a setting differ from the node's apply file. Many changes use the S3 and IAM APIs,
// whose responses cannot say so. The console therefore compares before and after each change.
import { api, type Schema } from "../api/client";
import { requestObserver, type SendOptions } from "../api/http";
import { can, session } from "../api/session";
import { toastWarning } from "../components/Toast";

const ADMIN_CHANGE = /^v1\/(accounts|keys|revocations|sso|targets|classes|pools)\b(?!.*\/explain$)/;
const BUCKET_CHANGE = /^v1\/buckets\/([^/]+)(\/rules\/\w+)?$/;
const IAM_READ = /(^|&)Action=(Get|List)/;

/** The buckets that the request can change, or undefined if it changes nothing that a file declares. */
function changedBuckets(url: string, { method = "GET", body }: SendOptions): string[] | undefined {
  if (method === "GET" || method === "HEAD") return undefined;
  const [path = "", query] = url.split("?");
  if (path !== "s3") {
    const name = BUCKET_CHANGE.exec(path)?.[1];
    if (name !== undefined) return [decodeURIComponent(name)];
    return ADMIN_CHANGE.test(path) ? [] : undefined;
  }
  const parameters = new URLSearchParams(query);
  const bucket = parameters.get("bucket");
  if (bucket === null) return typeof body === "string" && !IAM_READ.test(body) ? [] : undefined;
  return parameters.has("key") || parameters.has("delete") ? undefined : [bucket];
}

/** A comparison that fails must not fail the change. The status reports the difference later. */
function compare(buckets: string[]): Promise<Schema<"FileDifference">[] | undefined> {
  return api.post("/v1/apply-file/compare", { body: { buckets } }).then(
    ({ differences }) => differences,
    () => undefined,
  );
}

export function watchDeclaredSettings(): void {
  requestObserver.set(async (url, init, perform) => {
    const compares = session.get()?.user?.has_apply_file === true && can("predastore:CompareApplyFile");
    const buckets = compares ? changedBuckets(url, init) : undefined;
    const before = buckets && (await compare(buckets));
    const response = await perform();
    if (!buckets || !before || !response.ok) return response;
    const isKnown = (resource: string, detail: string) =>
      before.some((known) => known.resource === resource && known.details.includes(detail));
    const added = (await compare(buckets))?.find(({ resource, details }) =>
      details.some((detail) => !isKnown(resource, detail)),
    );
    if (added) toastWarning(`${added.text}. A restart keeps your change. Update the file to match.`);
    return response;
  });
}
