#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "meta/state/jobs.h"
#include "meta/state/sessions.h"
#include "meta/state/state.h"
#include "model/feature_level.h"

namespace predastore::meta {

// The rules: what each command does to the state and what it answers. Reads nothing but the state,
// the command and the time that the leader put into the entry, so that every replica comes to the
// same. One thread.
class Applier {
 public:
  explicit Applier(State& state)
      : state_(state), system_(state.system()), sessions_(state, system_), jobs_(state) {}

  // Serialised EntryAnswer. An error stops the replica: an entry that this build does not know, or
  // a failure of the view. Refusals are answers.
  Result<std::string> apply(std::string_view entry);
  pb::System& system() { return system_; }

 private:
  using Refusable = Result<pb::Answer>;  // an Error is a refusal: nothing was changed

  // state/applier.cc
  pb::Answer apply_proposal(pb::Proposal& proposal);
  pb::Answer apply_command(pb::Command& command);
  Refusable execute(pb::Command& command);  // takes what is large out of it

  // state/apply_system.cc
  Refusable initialise(const pb::Initialise& command);
  Refusable raise_feature_level(const pb::RaiseFeatureLevel& command);
  // Rules that are newer than the first level ask this; below it they are those of that time.
  bool has_reached(FeatureLevel level) const;
  bool is_known_level(std::uint32_t level, const std::string& build);
  Refusable tick(const pb::Tick& command);
  void expire_completed_uploads(std::size_t count_max);
  Refusable create_bucket(const pb::CreateBucket& command);
  Refusable delete_bucket(const pb::DeleteBucket& command);
  void abort_uploads_of_deleted_buckets();
  Refusable put_setting(const pb::PutSetting& command);
  Refusable change_setting(const pb::ChangeSetting& command);

  // state/apply_options.cc
  Refusable set_bucket_options(const pb::SetBucketOptions& command);
  Refusable set_bucket_document(const pb::SetBucketDocument& command);
  Result<void> put_document(Incarnation incarnation, const std::string& name, std::string value);
  void count_document_change(Incarnation incarnation);
  void erase_documents(Incarnation incarnation);
  Refusable set_cluster_options(const pb::SetClusterOptions& command);
  Refusable report_drives(const pb::ReportDrives& command);
  void forget_oldest_drives(NodeId node);

  // state/apply_objects.cc
  Refusable put_object(pb::PutObject& command);
  Refusable delete_objects(const pb::DeleteObjects& command);
  Refusable set_tagging(const pb::SetTagging& command);
  Refusable rename_object(const pb::RenameObject& command);
  Refusable hold_garbage(const pb::HoldGarbage& command);
  // LastModified for an object that replaces one with the time `replaced_ms`.
  std::int64_t overwrite_time_ms(std::int64_t replaced_ms) const;
  Result<void> check_inline(const ObjectRecord& record, const std::string& bytes);
  // Replaces what the key names (checked by the precondition), releasing its ids to garbage.
  Refusable store_object(const std::string& key, ObjectRecord record,
                         const Precondition& precondition);

  // state/apply_use.cc: what each bucket holds. One of `before` and `after` may be null.
  void begin_use(Incarnation incarnation);
  void count_object(const std::string& key, const ObjectRecord* before, const ObjectRecord* after);
  void count_part(Incarnation incarnation, const std::string& upload_id, const ObjectPart* before,
                  const ObjectPart& after);
  void uncount_parts(const UploadRecord& upload, const std::vector<ObjectPart>& parts);
  Result<void> check_quota(const BucketRecord& bucket, std::uint64_t added_bytes,
                           std::uint64_t replaced_bytes);
  Refusable count_use(const pb::CountUse& command);
  std::optional<BucketRecord> bucket_after(const std::string& name);
  bool count_bucket(Incarnation incarnation, std::size_t& left);

  // state/apply_uploads.cc
  Refusable create_upload(const pb::CreateUpload& command);
  Refusable put_part(const pb::PutPart& command);
  Refusable complete_upload(const pb::CompleteUpload& command);
  Refusable repeat_completed(const pb::CompleteUpload& command, const BucketRecord& bucket);
  void keep_completed(std::string key, pb::CompletedUpload completed);
  Result<ObjectRecord> assemble(const pb::CompleteUpload& command, const UploadRecord& upload);
  Refusable abort_upload(const pb::AbortUpload& command);
  std::size_t erase_upload(const UploadRecord& upload);  // how many parts it had

  // state/apply_moves.cc
  Refusable move_parts(const pb::MoveParts& command);

  // state/apply_topology.cc
  Refusable put_node(const pb::PutNode& command);
  Refusable set_node_state(const pb::SetNodeState& command);
  Refusable set_voters(const pb::SetVoters& command);
  Refusable new_ring(const pb::NewRing& command);
  Refusable drop_ring(const pb::DropRing& command);
  Result<void> check_ring(const RingRecord& record);
  Result<void> check_ring_epoch(RingEpoch epoch);
  bool is_closed(NodeId node) const;
  void open_places(ChunkLayout& layout);
  void count_layout(const ChunkLayout& layout, bool is_added);

  // state/apply_drives.cc
  // A layout names the drives of shards that share a node, each another one, and no others.
  Result<void> settle_drives(ChunkLayout& layout) const;
  void count_shared_node(const ChunkLayout& layout, bool is_added);
  static Result<void> check_algorithm(const RingRecord& ring, FeatureLevel level);

  // state/apply_shape.cc
  Refusable change_shape(const pb::ChangeShape& command);
  Result<void> take_staged(const std::string& staged);
  Refusable change_node(const pb::NodeChange& change);

  // state/apply_chunks.cc
  Refusable report_damage(const pb::ReportDamage& command);
  Refusable swap_layout(const pb::SwapLayout& command);
  Refusable garbage_done(const pb::GarbageDone& command);
  Result<void> check_write_epoch(std::uint64_t epoch) const;
  // The layouts of `parts`, one after the other: whole, new, written under `epoch`, and durable
  // enough.
  Result<std::vector<ChunkLayout>> new_layouts(
      const std::vector<ObjectPart>& parts,
      const google::protobuf::RepeatedPtrField<pb::Layout>& messages, std::uint64_t epoch);
  Result<void> check_layout(const ChunkLayout& layout, std::uint64_t epoch);
  void put_new_layouts(const std::vector<ChunkLayout>& layouts);
  void update_repair(const ChunkLayout& layout, std::vector<std::uint32_t> damaged_roles);
  void erase_repair(const std::string& chunk_key);
  void settle_reports(const ChunkLayout& before, const ChunkLayout& after,
                      const pb::SwapLayout& command);
  void add_garbage(pb::GarbageEntry entry);
  void release(const std::vector<ObjectPart>& parts);
  void release_replaced(const ChunkLayout& before, const ChunkLayout& after);

  Result<BucketRecord> find_bucket(const std::string& name);
  Result<BucketRecord> find_bucket(const std::string& name, Incarnation incarnation);

  State& state_;
  pb::System system_;
  Sessions sessions_;
  Jobs jobs_;
  pb::System system_before_;  // the last command
  std::int64_t time_ms_ = 0;
  bool is_unknown_ = false;  // a command that this build does not know was met
  std::optional<Error> refused_level_;
};

// Which details the errors of a refusal carry; meta_service.h promises them.
inline constexpr const char* kNoBucket = "bucket";
inline constexpr const char* kNoKey = "key";
inline constexpr const char* kNoUpload = "upload";
inline constexpr const char* kNoPart = "part";
inline constexpr const char* kClientToken = "client token";
inline constexpr const char* kPartOrder = "part order";
inline constexpr const char* kNoNode = "node";
// Of new layouts: nodes that they name were closed while they were written.
inline constexpr const char* kBelowWriteQuorum = "fewer durable shards than the write quorum";
inline constexpr const char* kNoJob = "job";
inline constexpr const char* kPartTooSmall = "part too small";

inline constexpr std::uint32_t kEntryVersion = 1;
inline constexpr std::uint32_t kCommandVersion = 1;
inline constexpr std::uint32_t kChunksPerPartMax = 1u << 16;
inline constexpr std::size_t kGarbageStep = 4096;  // layouts of one garbage entry at a time

}  // namespace predastore::meta
