#include <utility>

#include "base/text.h"
#include "meta/service/answers.h"
#include "meta/service/replicated_repair.h"

namespace predastore::meta {
namespace {

std::vector<ShardRole> roles_of(const google::protobuf::RepeatedField<std::uint32_t>& numbers) {
  std::vector<ShardRole> roles;
  for (const std::uint32_t number : numbers)
    roles.push_back(ShardRole{static_cast<std::uint8_t>(number)});
  return roles;
}

// What of a cluster's state is options and limits.
Result<void> read_options(const pb::ClusterStateAnswer& answer, ClusterState& state) {
  state.write_epochs = answer.write_epochs();
  state.garbage_epochs = answer.garbage_epochs();
  PREDA_TRY(state.compression, compression_from(answer.compression()));
  state.is_sweep_off = answer.is_sweep_off();
  state.is_heal_paused = answer.is_heal_paused();
  state.inline_max_bytes = answer.inline_max_bytes();
  state.feature_level = feature_level_from(answer.feature_level());
  return {};
}

}  // namespace

Task<Result<ClusterState>> ReplicatedRepair::cluster_state(Instant deadline) {
  pb::Query query;
  query.mutable_cluster_state();
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  const pb::ClusterStateAnswer& found = answer.cluster_state();
  if (found.cluster_id().size() != sizeof(ClusterId)) co_return broken_answer();
  ClusterState state;
  state.cluster_id = ClusterId::from(as_bytes(found.cluster_id()));
  PREDA_CO_TRY(state.nodes, records_of(found.nodes()));
  PREDA_CO_TRY(state.ring, from_message(found.ring()));
  state.write_epoch = WriteEpoch{found.write_epoch()};
  state.object_count = found.object_count();
  state.repair_pending = found.repair_pending();
  state.garbage_pending = found.garbage_pending();
  for (const std::uint64_t id : found.unsettled_nodes()) state.unsettled_nodes.insert(NodeId{id});
  state.layout_count = found.layout_count();
  for (const pb::SharedNodeCount& count : found.shared_nodes()) {
    const RsConfig rs{static_cast<std::uint8_t>(count.data_shards()),
                      static_cast<std::uint8_t>(count.parity_shards())};
    state.shared_nodes.push_back({rs, count.shards(), count.count()});
  }
  PREDA_CO_CHECK(read_options(found, state));
  co_return state;
}

// ---- layouts

Task<Result<NamedLayouts>> ReplicatedRepair::layouts_of(std::vector<std::string> chunk_keys,
                                                        Instant deadline) {
  pb::Query query;
  pb::LayoutsOf* message = query.mutable_layouts_of();
  for (std::string& key : chunk_keys) message->add_chunk_keys(std::move(key));
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  const pb::NamedLayouts& found = answer.named_layouts();
  NamedLayouts named;
  PREDA_CO_TRY(named.layouts, records_of(found.layouts()));
  // An answer that says nothing must not look like one that says that nothing is named.
  if (found.write_epoch() == 0 || found.write_epochs() == 0) co_return broken_answer();
  named.write_epoch = WriteEpoch{found.write_epoch()};
  named.write_epochs = found.write_epochs();
  named.is_sweep_off = found.is_sweep_off();
  co_return named;
}

Task<Result<std::vector<ChunkLayout>>> ReplicatedRepair::layouts_after(std::string chunk_key_after,
                                                                       std::uint32_t max_entries,
                                                                       Instant deadline) {
  pb::Query query;
  query.mutable_layouts_after()->set_chunk_key(chunk_key_after);
  query.mutable_layouts_after()->set_max_entries(max_entries);
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  co_return records_of(answer.layouts().layouts());
}

Task<Result<ChunkLayout>> ReplicatedRepair::get_layout(ObjectId object_id, ChunkIndex chunk_index,
                                                       Instant deadline) {
  PREDA_CO_TRY(RepairItem item, co_await repair_item(object_id, chunk_index, deadline));
  co_return std::move(item.layout);
}

Task<Result<LayoutPage>> ReplicatedRepair::layouts_on(NodeId node, std::string after,
                                                      std::uint32_t scanned_max, Instant deadline) {
  pb::Query query;
  pb::LayoutsOn* message = query.mutable_layouts_on();
  message->set_node(node.value());
  message->set_after(std::move(after));
  message->set_scanned_max(scanned_max);
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  LayoutPage page;
  PREDA_CO_TRY(page.layouts, records_of(answer.layout_page().layouts()));
  page.next_after = answer.layout_page().next_after();
  co_return page;
}

// ---- repair

Task<Result<void>> ReplicatedRepair::report_damage(std::vector<ShardKey> shards, Instant deadline) {
  pb::Command command;
  for (const ShardKey& shard : shards) {
    pb::DamagedShard* damaged = command.mutable_report_damage()->add_shards();
    damaged->set_object_id(std::string{as_text(shard.object_id.span())});
    damaged->set_chunk_index(shard.chunk_index.value());
    damaged->set_role(shard.role.value());
  }
  if (shards.empty()) co_return Result<void>{};
  co_return co_await proposer_.execute(std::move(command), deadline);
}

Task<Result<RepairItem>> ReplicatedRepair::repair_item(ObjectId object_id, ChunkIndex chunk_index,
                                                       Instant deadline) {
  pb::Query query;
  query.mutable_get_layout()->set_object_id(std::string{as_text(object_id.span())});
  query.mutable_get_layout()->set_chunk_index(chunk_index.value());
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  const pb::LayoutList& found = answer.layouts();
  if (found.layouts_size() != 1) co_return broken_answer();
  RepairItem item;
  PREDA_CO_TRY(item.layout, from_message(found.layouts(0)));
  item.damaged = roles_of(found.damaged_roles());
  item.report_count = found.report_count();
  co_return item;
}

Task<Result<std::vector<RepairItem>>> ReplicatedRepair::repair_queue(std::uint32_t max_entries,
                                                                     Instant deadline) {
  co_return co_await repair_queue_after({}, max_entries, deadline);
}

Task<Result<std::vector<RepairItem>>> ReplicatedRepair::repair_queue_after(
    std::string chunk_key_after, std::uint32_t max_entries, Instant deadline) {
  pb::Query query;
  query.mutable_repair_queue()->set_max_entries(max_entries);
  query.mutable_repair_queue()->set_after(chunk_key_after);
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  std::vector<RepairItem> items;
  for (const pb::RepairItem& found : answer.repair_items().items()) {
    RepairItem item;
    PREDA_CO_TRY(item.layout, from_message(found.layout()));
    item.damaged = roles_of(found.damaged_roles());
    items.push_back(std::move(item));
  }
  co_return items;
}

Task<Result<void>> ReplicatedRepair::swap_layout(SwapLayout swap, Instant deadline) {
  pb::Command command;
  pb::SwapLayout* message = command.mutable_swap_layout();
  *message->mutable_layout() = to_message(swap.layout);
  message->set_write_epoch(swap.write_epoch.value());
  for (const ShardRole role : swap.good_roles) message->add_good_roles(role.value());
  message->set_reports_seen(swap.reports_seen);
  co_return co_await proposer_.execute(std::move(command), deadline);
}

// ---- garbage

Task<Result<std::vector<GarbageItem>>> ReplicatedRepair::garbage_queue(std::uint32_t max_entries,
                                                                       Instant deadline) {
  pb::Query query;
  query.mutable_garbage_queue()->set_max_entries(max_entries);
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  std::vector<GarbageItem> items;
  for (const pb::GarbageItem& found : answer.garbage_items().items()) {
    GarbageItem item;
    item.id = found.id();
    item.since = WriteEpoch{found.since()};
    PREDA_CO_TRY(item.layouts, records_of(found.layouts()));
    items.push_back(std::move(item));
  }
  co_return items;
}

Task<Result<void>> ReplicatedRepair::garbage_done(std::vector<std::uint64_t> ids,
                                                  Instant deadline) {
  if (ids.empty()) co_return Result<void>{};
  pb::Command command;
  command.mutable_garbage_done()->mutable_ids()->Assign(ids.begin(), ids.end());
  co_return co_await proposer_.execute(std::move(command), deadline);
}

// ---- drives

Task<Result<void>> ReplicatedRepair::report_drives(NodeId node, std::vector<DriveMark> marks,
                                                   Instant deadline) {
  pb::Command command;
  pb::ReportDrives* message = command.mutable_report_drives();
  message->set_node(node.value());
  for (const DriveMark& mark : marks) {
    pb::DriveMark* out = message->add_marks();
    out->set_drive(std::string{as_text(mark.drive.span())});
    out->set_sequence(mark.sequence);
    out->set_is_reconciled(mark.is_reconciled);
  }
  co_return co_await proposer_.execute(std::move(command), deadline);
}

Task<Result<std::vector<DriveMark>>> ReplicatedRepair::drive_marks(NodeId node, Instant deadline) {
  pb::Query query;
  query.mutable_drive_marks()->set_node(node.value());
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  std::vector<DriveMark> marks;
  for (const pb::StoredDriveMark& found : answer.drive_marks().marks()) {
    if (found.drive().size() != sizeof(DriveId))
      co_return make_error(ErrorCode::Corruption, "the id of a drive");
    DriveMark& mark = marks.emplace_back();
    mark.drive = DriveId::from(as_bytes(found.drive()));
    mark.sequence = found.sequence();
  }
  co_return marks;
}

}  // namespace predastore::meta
