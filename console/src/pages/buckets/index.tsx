import "./buckets.css";
import { useRoute } from "../../lib/router";
import { Objects } from "../objects";
import { SearchPage } from "../objects/SearchPage";
import { BucketList } from "./BucketList";
import { HistoryPage } from "./HistoryPage";
import { SettingsPage } from "./SettingsPage";

/** `#/buckets`, `#/buckets/NAME`, and its views `history`, `search` and `settings`. */
export function BucketsPage() {
  const [, bucket, view] = useRoute().path;
  if (bucket === undefined) return <BucketList />;
  if (view === "search") return <SearchPage key={bucket} bucket={bucket} />;
  if (view === "history") return <HistoryPage key={bucket} bucket={bucket} />;
  return view === "settings" ? <SettingsPage key={bucket} bucket={bucket} /> : <Objects key={bucket} bucket={bucket} />;
}
