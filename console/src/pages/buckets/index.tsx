import "./buckets.css";
import { useRoute } from "../../lib/router";
import { Objects } from "../objects";
import { BucketList } from "./BucketList";
import { HistoryPage } from "./HistoryPage";
import { SettingsPage } from "./SettingsPage";

/** `#/buckets`, `#/buckets/NAME`, `#/buckets/NAME/history` and `#/buckets/NAME/settings`. */
export function BucketsPage() {
  const [, bucket, view] = useRoute().path;
  if (bucket === undefined) return <BucketList />;
  if (view === "history") return <HistoryPage key={bucket} bucket={bucket} />;
  return view === "settings" ? <SettingsPage key={bucket} bucket={bucket} /> : <Objects key={bucket} bucket={bucket} />;
}
