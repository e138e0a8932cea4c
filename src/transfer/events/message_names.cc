#include <algorithm>
#include <array>

#include "events/message.h"

namespace predastore::events {
namespace {

using meta::ChangeKind;

struct EventNames {
  ChangeKind kind;
  std::string_view aws;
  std::string_view minio = aws;

  std::string_view in(MessageFormat format) const {
    return format == MessageFormat::aws ? aws : minio;
  }
};
// The kinds that a rule can select.
constexpr auto kEventNames = std::to_array<EventNames>({
    {ChangeKind::put, "ObjectCreated:Put"},
    {ChangeKind::post, "ObjectCreated:Post"},
    {ChangeKind::copy, "ObjectCreated:Copy"},
    {ChangeKind::multipart_upload, "ObjectCreated:CompleteMultipartUpload"},
    {ChangeKind::removal, "ObjectRemoved:Delete"},
    {ChangeKind::delete_marker, "ObjectRemoved:DeleteMarkerCreated"},
    {ChangeKind::expiration, "LifecycleExpiration:Delete", "ObjectRemoved:Delete"},
    {ChangeKind::expiration_marker, "LifecycleExpiration:DeleteMarkerCreated",
     "ObjectRemoved:DeleteMarkerCreated"},
    {ChangeKind::transition, "LifecycleTransition", "ObjectTransition:Complete"},
    {ChangeKind::tagging_put, "ObjectTagging:Put", "ObjectCreated:PutTagging"},
    {ChangeKind::tagging_removal, "ObjectTagging:Delete", "ObjectCreated:DeleteTagging"},
    {ChangeKind::acl, "ObjectAcl:Put"},
    {ChangeKind::retention, "ObjectRetention:Put", "ObjectCreated:PutRetention"},
    {ChangeKind::legal_hold, "ObjectLegalHold:Put", "ObjectCreated:PutLegalHold"},
});

// Events of AWS and MinIO that never occur here.
// clang-format off
constexpr auto kAbsentEvents = std::to_array<std::string_view>({
    "BucketCreated:*", "BucketRemoved:*", "IntelligentTiering",
    "LifecycleDelMarkerExpiration:Delete", "ObjectAccessed:Attributes", "ObjectAccessed:Get",
    "ObjectAccessed:GetLegalHold", "ObjectAccessed:GetRetention", "ObjectAccessed:Head",
    "ObjectRemoved:DeleteAllVersions", "ObjectRemoved:NoOP", "ObjectRestore:Completed",
    "ObjectRestore:Delete", "ObjectRestore:Post", "ObjectTransition:Failed",
    "ReducedRedundancyLostObject", "Replication:OperationCompletedReplication",
    "Replication:OperationFailedReplication", "Replication:OperationMissedThreshold",
    "Replication:OperationNotTracked", "Replication:OperationReplicatedAfterThreshold",
    "Scanner:BigPrefix", "Scanner:LargeVersions", "Scanner:ManyVersions",
});
// clang-format on

}  // namespace

std::string_view event_name(ChangeKind kind, MessageFormat dialect) {
  if (kind == ChangeKind::test) return "TestEvent";
  if (kind == ChangeKind::imported) return "ObjectCreated:Import";
  const auto names = std::ranges::find(kEventNames, kind, &EventNames::kind);
  return names == kEventNames.end() ? "Unknown" : names->in(dialect);
}

std::optional<meta::ChangeKinds> parse_event_name(std::string_view name, MessageFormat dialect) {
  if (!name.starts_with("s3:")) return std::nullopt;
  name.remove_prefix(3);
  const auto selects = [name](std::string_view event) {
    return name.ends_with(":*") ? event.starts_with(name.substr(0, name.size() - 1))
                                : event == name;
  };
  // A name that only one dialect has is valid in both.
  for (const MessageFormat format : {dialect, MessageFormat::aws, MessageFormat::minio}) {
    meta::ChangeKinds kinds = 0;
    for (const EventNames& names : kEventNames) {
      if (selects(names.in(format))) kinds |= meta::kind_bit(names.kind);
    }
    if (kinds != 0) return kinds;
  }
  if (std::ranges::any_of(kAbsentEvents, selects)) return meta::ChangeKinds{0};
  return std::nullopt;
}

}  // namespace predastore::events
