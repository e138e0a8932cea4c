#include "base/codec.h"
#include "meta/administration.h"
#include "meta/state/applier.h"
#include "model/limits.h"

namespace predastore::meta {
namespace {

constexpr std::size_t kSettingNameMaxBytes = 1024;
constexpr std::size_t kSettingValueMaxBytes = 64 * 1024;
constexpr std::size_t kExpiredPerTick = 1000;
constexpr std::size_t kAbortedPerTick = 4096;  // uploads and their parts

Result<void> check_limits(const pb::Limits& limits) {
  if (limits.write_epochs() == 0 || limits.session_epochs() == 0 || limits.sessions_max() == 0)
    return make_error(ErrorCode::InvalidArgument, "a limit is zero");
  if (limits.inline_max_bytes() > kInlineMaxBytes)
    return make_error(ErrorCode::InvalidArgument, "more than may lie with the metadata");
  return {};
}

}  // namespace

Applier::Refusable Applier::initialise(const pb::Initialise& command) {
  if (!system_.cluster_id().empty())
    return make_error(ErrorCode::AlreadyExists, "the cluster is initialised");
  if (!is_known_level(command.feature_level(), command.build())) return pb::Answer{};
  if (command.cluster_id().size() != sizeof(ClusterId) || command.nodes().empty() ||
      command.ring().epoch() != 1)
    return make_error(ErrorCode::InvalidArgument, "what initialises the cluster is not whole");
  PREDA_CHECK(check_limits(command.limits()));
  PREDA_TRY(const RingRecord ring, from_message(command.ring()));
  PREDA_CHECK(check_algorithm(ring, feature_level_from(command.feature_level())));
  PREDA_CHECK(ring::Ring::make(ring));
  StateView& view = state_.view();
  for (const pb::Node& node : command.nodes())
    view.put(kTopology, keys::node(NodeId{node.node()}), encode_record(node));
  view.put(kTopology, keys::ring(ring.epoch), encode_record(to_message(ring)));
  system_.set_cluster_id(command.cluster_id());
  system_.set_write_epoch(1);
  system_.set_ring_epoch(ring.epoch.value());
  system_.set_next_garbage_id(1);
  system_.set_next_session_id(1);
  *system_.mutable_limits() = command.limits();
  if (command.feature_level() > static_cast<std::uint32_t>(FeatureLevel::first)) {
    system_.set_feature_level(command.feature_level());
    system_.set_feature_level_build(command.build());
    view.put(kTopology, keys::setting(kAdministeredBy),
             command.is_administered_by_nodes() ? kByNodes : kByOperators);
  }
  if (has_reached(feature::kBucketUsage)) system_.set_is_use_counted(true);
  return pb::Answer{};
}

bool Applier::has_reached(FeatureLevel level) const { return feature_level_of(system_) >= level; }

// What comes after such an entry cannot be applied by this build.
bool Applier::is_known_level(std::uint32_t level, const std::string& build) {
  if (level <= static_cast<std::uint32_t>(kBuildFeatureLevel)) return true;
  refused_level_ = unknown_level(level, build);
  return false;
}

Applier::Refusable Applier::raise_feature_level(const pb::RaiseFeatureLevel& command) {
  if (!is_known_level(command.to(), command.build())) return pb::Answer{};
  if (command.from() != static_cast<std::uint32_t>(feature_level_of(system_)))
    return make_error(ErrorCode::Conflict, "the cluster has another feature level");
  if (command.to() <= command.from())
    return make_error(ErrorCode::InvalidArgument, "a feature level never falls");
  system_.set_feature_level(command.to());
  system_.set_feature_level_build(command.build());
  return pb::Answer{};
}

Applier::Refusable Applier::tick(const pb::Tick& command) {
  if (command.from() != system_.write_epoch())
    return make_error(ErrorCode::Conflict, "the write epoch has moved on");
  system_.set_write_epoch(system_.write_epoch() + 1);
  sessions_.expire();
  expire_completed_uploads(kExpiredPerTick);
  abort_uploads_of_deleted_buckets();
  return pb::Answer{};
}

Applier::Refusable Applier::create_bucket(const pb::CreateBucket& command) {
  PREDA_TRY(BucketRecord bucket, from_message(command.bucket()));
  if (bucket.name.empty() || bucket.incarnation.value() == 0)
    return make_error(ErrorCode::InvalidArgument, "a bucket without a name or incarnation");
  if (bucket.rs.data_shards == 0 || bucket.rs.data_shards > kDataShardsMax ||
      bucket.rs.parity_shards > kParityShardsMax)
    return make_error(ErrorCode::InvalidArgument, "the RS scheme of a bucket");
  if (state_.find_bucket(bucket.name)) return make_error(ErrorCode::AlreadyExists, kNoBucket);
  bucket.created_ms = time_ms_;
  for (const pb::Pair& document : command.documents()) {
    PREDA_CHECK(put_document(bucket.incarnation, document.key(), document.value()));
  }
  if (!command.documents().empty()) count_document_change(bucket.incarnation);
  begin_use(bucket.incarnation);
  state_.put_bucket(bucket);
  pb::Answer answer;
  *answer.mutable_bucket() = to_message(bucket);
  return answer;
}

Applier::Refusable Applier::delete_bucket(const pb::DeleteBucket& command) {
  PREDA_TRY(const BucketRecord bucket, find_bucket(command.bucket()));
  if (state_.has_objects(bucket.incarnation))
    return make_error(ErrorCode::Conflict, "the bucket holds objects");
  // As AWS has it, uploads under way do not keep a bucket. There may be many: ticks abort them.
  if (state_.has_uploads(bucket.incarnation))
    state_.view().put(kTopology, keys::deleted_bucket(bucket.incarnation), {});
  erase_documents(bucket.incarnation);
  state_.view().erase(kTopology, keys::bucket_use(bucket.incarnation));
  state_.erase_bucket(bucket.name);
  return pb::Answer{};
}

void Applier::abort_uploads_of_deleted_buckets() {
  StateView& view = state_.view();
  std::vector<Incarnation> deleted;
  {
    Cursor cursor{view, kTopology};
    for (cursor.seek("d"); cursor.valid_within("d") && deleted.size() < kAbortedPerTick;
         cursor.next()) {
      Decoder key{as_bytes(cursor.key().substr(1))};
      deleted.emplace_back(key.be<std::uint64_t>());
    }
  }
  std::size_t aborted = 0;
  for (const Incarnation incarnation : deleted) {
    while (aborted < kAbortedPerTick) {
      const auto upload = state_.first_upload(incarnation);
      if (!upload) break;
      aborted += 1 + erase_upload(*upload);
    }
    if (aborted >= kAbortedPerTick || view.failure()) return;
    view.erase(kTopology, keys::deleted_bucket(incarnation));
  }
}

Applier::Refusable Applier::put_setting(const pb::PutSetting& command) {
  if (command.name().empty() || command.name().size() > kSettingNameMaxBytes ||
      command.value().size() > kSettingValueMaxBytes)
    return make_error(ErrorCode::InvalidArgument, "name or value of a setting");
  state_.view().put(kTopology, keys::setting(command.name()), command.value());
  return pb::Answer{};
}

Applier::Refusable Applier::change_setting(const pb::ChangeSetting& command) {
  if (command.name().empty() || command.name().size() > kSettingNameMaxBytes ||
      command.value().size() > kSettingValueMaxBytes)
    return make_error(ErrorCode::InvalidArgument, "name or value of a setting");
  const auto current = state_.view().get(kTopology, keys::setting(command.name()));
  const bool is_expected =
      command.has_expected() ? current && *current == command.expected() : !current.has_value();
  if (!is_expected) return make_error(ErrorCode::Conflict, "the setting is not what was expected");
  if (command.has_value())
    state_.view().put(kTopology, keys::setting(command.name()), command.value());
  else
    state_.view().erase(kTopology, keys::setting(command.name()));
  return pb::Answer{};
}

}  // namespace predastore::meta
