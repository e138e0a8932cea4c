import "./buckets.css";
import { useRoute } from "../../lib/router";
import { Objects } from "../objects";
import { BucketList } from "./BucketList";
import { SettingsPage } from "./SettingsPage";

/** `#/buckets`, `#/buckets/NAME` and `#/buckets/NAME/settings`. */
export function BucketsPage() {
  const [, bucket, view] = useRoute().path;
  if (bucket === undefined) return <BucketList />;
  return view === "settings" ? <SettingsPage key={bucket} bucket={bucket} /> : <Objects key={bucket} bucket={bucket} />;
}
