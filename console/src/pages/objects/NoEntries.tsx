// What a folder shows instead of its list.
import { Button, Command, Empty, ErrorState, Loading, Name } from "../../components";
import { useLoad } from "../../lib/hooks";
import { isCurrent, survey } from "../../s3/survey";
import { aws } from "../buckets/commands";
import { describeContents } from "./consequences";
import { type Location, folderOf, listingHref, searchHref } from "./location";
import type { Listing } from "./useListing";

interface Props {
  location: Location;
  listing: Listing;
  canUpload: boolean;
  mayHaveVersions: boolean;
}

export function NoEntries(props: Props) {
  const { listing } = props;
  const { prefix } = props.location;
  if (listing.error) return <ErrorState error={listing.error} onRetry={listing.reload} />;
  if (!listing.isComplete || listing.isLoading || listing.entries?.length) return <Loading />;
  if (prefix === folderOf(prefix)) return <EmptyFolder {...props} />;
  return (
    <Empty
      icon="search"
      title="No matching objects"
      action={<Button href={searchHref(props.location)}>Search all subfolders</Button>}
    >
      No key starts with <Name value={prefix} />. The search is case-sensitive.
    </Empty>
  );
}

function EmptyFolder({ location, canUpload, mayHaveVersions }: Props) {
  const { bucket, prefix } = location;
  const place = prefix ? "folder" : "bucket";
  const { data: state } = useLoad(
    mayHaveVersions ? (signal) => survey(bucket, [{ kind: "folder", key: prefix }], signal) : null,
    [bucket, prefix],
  );
  if (mayHaveVersions && !state) return <Loading />;
  const hidden = state && describeContents({ ...state, found: state.found?.filter((each) => !isCurrent(each)) });
  if (hidden) {
    const showDeleted = <Button href={listingHref({ ...location, showsDeleted: true })}>Show deleted</Button>;
    return (
      <Empty icon="history" title="No current objects" action={!location.showsDeleted && showDeleted}>
        This {place} still contains {hidden}.
      </Empty>
    );
  }
  const isEmpty = state?.hasAllVersions ?? true;
  return (
    <Empty icon={canUpload ? "upload" : "folder"} title={isEmpty ? `This ${place} is empty` : "No current objects"}>
      {canUpload && (
        <div class="stack">
          <p>Drop files or folders here to upload them.</p>
          <Command title="Or upload from a terminal" words={aws("s3", "cp", "FILE", `s3://${bucket}/${prefix}`)} />
        </div>
      )}
    </Empty>
  );
}
