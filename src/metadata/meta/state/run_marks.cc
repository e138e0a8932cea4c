#include "meta/state/run_marks.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/codec.h"
#include "model/new_shard.h"

namespace predastore::meta {
namespace {

// "V" node:8 is the DriveCheck, and "V" node:8 run:8 a RunMark.
constexpr const char* kRunMarkRows = "V";
constexpr int kListedRunsMax = 4096;
// "W" node:8 page:8 is a NewShardPage.
constexpr const char* kNewShardRows = "W";
constexpr std::uint64_t kNewShardsPerPage = 16;
constexpr std::uint64_t kNewShardPagesPerRead = 256;
// More than a read, so that a node catches up after failed commands.
constexpr std::uint64_t kConfirmedAtOnceMax = 2 * kNewShardPagesPerRead * kNewShardsPerPage;

std::string new_shard_page_key(NodeId node, std::uint64_t page) {
  return kNewShardRows + Encoder{}.be(node.value()).be(page).str();
}

std::string drive_check_key(NodeId node) { return kRunMarkRows + Encoder{}.be(node.value()).str(); }

std::string run_mark_key(NodeId node, std::uint64_t run) {
  return kRunMarkRows + Encoder{}.be(node.value()).be(run).str();
}

pb::DriveCheck get_drive_check(StateView& view, NodeId node) {
  return view.get_record<pb::DriveCheck>(kTopology, drive_check_key(node))
      .value_or(pb::DriveCheck{});
}

void erase_mark_rows(StateView& view, const std::string& prefix) {
  std::vector<std::string> found;
  {
    Cursor cursor{view, kTopology, keys::after_prefix(prefix)};
    for (cursor.seek(prefix); cursor.valid(); cursor.next()) found.emplace_back(cursor.key());
  }
  for (std::string& key : found) view.erase(kTopology, std::move(key));
}

// For a shard that no mark covers. A node's first OpenDrives requests a check anyway.
void request_drive_check(StateView& view, NodeId node) {
  pb::DriveCheck check = get_drive_check(view, node);
  if (check.revision() == 0) return;
  check.set_requested(check.requested() + 1);
  view.put(kTopology, drive_check_key(node), encode_record(std::move(check)));
}

// Whether a shard that was written in this epoch can still get a layout.
bool may_still_commit(const Transaction& txn, std::uint64_t epoch) {
  return epoch != 0 && epoch + txn.system.limits().write_epochs() >= txn.system.write_epoch();
}

// False: the run ends below its mark.
bool end_run(const Transaction& txn, pb::RunMark& row, std::uint64_t end) {
  if (row.ended_epoch() == 0) {
    row.set_ended_epoch(txn.system.write_epoch());
    row.set_end(end);
  }
  row.set_end(std::min(row.end(), end));
  const bool is_complete = row.mark() <= row.end();
  row.set_mark(std::min(row.mark(), row.end()));
  return is_complete;
}

using RunMarkRows = std::map<std::uint64_t, pb::RunMark>;

// False: the drives may lack a referenced shard.
bool merge_runs(const Transaction& txn, const pb::OpenDrives& command, RunMarkRows& rows) {
  bool is_complete = !command.is_reverted();
  std::set<std::uint64_t> listed;
  for (const pb::ListedRun& run : command.runs()) {
    listed.insert(run.run());
    if (run.has_ended() && !rows.contains(run.run())) continue;
    pb::RunMark& row = rows[run.run()];
    row.set_run(run.run());
    row.set_drive(run.drive());
    if (run.has_ended()) {
      if (!end_run(txn, row, run.sequence())) is_complete = false;
      continue;
    }
    // The open run's mark also covers the shards of all earlier runs, whose rows expire.
    row.set_mark(command.is_reverted() ? run.sequence() : std::max(row.mark(), run.sequence()));
    row.clear_ended_epoch();
    row.clear_end();
  }
  for (const auto& [run, row] : rows) {
    if (row.ended_epoch() == 0 && !listed.contains(run)) is_complete = false;
  }
  for (auto& [run, row] : rows) {
    if (!is_complete && !listed.contains(run)) (void)end_run(txn, row, 0);
  }
  // A drive remembers only its latest runs. Lost runs stay, so that their late shards are missing.
  std::erase_if(rows, [&](const auto& each) {
    const pb::RunMark& row = each.second;
    if (row.ended_epoch() == 0) return false;
    return !may_still_commit(txn, row.ended_epoch()) ||
           (row.end() > 0 && !listed.contains(row.run()));
  });
  return is_complete;
}

// An unknown run gets a row, because a node acknowledges shards before its OpenDrives commits.
bool accept_receipt(Transaction& txn, NodeId node, const ShardReceipt& receipt) {
  if (!txn.has_reached(feature::kExactMarks)) return true;
  StateView& view = txn.state.view();
  if (receipt.is_empty()) {
    request_drive_check(view, node);
    return true;
  }
  std::string key = run_mark_key(node, receipt.run.value());
  pb::RunMark row = view.get_record<pb::RunMark>(kTopology, key).value_or(pb::RunMark{});
  const std::uint64_t sequence = receipt.sequence.value();
  if (row.ended_epoch() != 0 && sequence > row.end()) return false;
  if (sequence <= row.moved_through()) request_drive_check(view, node);
  if (sequence <= row.mark()) return true;
  row.set_run(receipt.run.value());
  row.set_mark(sequence);
  view.put(kTopology, std::move(key), encode_record(std::move(row)));
  return true;
}

void log_new_shard(StateView& view, NodeId node, const NewShard& shard) {
  pb::DriveCheck check = get_drive_check(view, node);
  const std::uint64_t page_number = check.logged() / kNewShardsPerPage;
  check.mutable_open_page()->append(shard.encode());
  check.set_logged(check.logged() + 1);
  if (check.logged() % kNewShardsPerPage == 0) {
    pb::NewShardPage page;
    page.mutable_entries()->swap(*check.mutable_open_page());
    view.put(kTopology, new_shard_page_key(node, page_number), encode_record(std::move(page)));
  }
  view.put(kTopology, drive_check_key(node), encode_record(std::move(check)));
}

}  // namespace

bool accept_shard(Transaction& txn, const ChunkLayout& layout, std::size_t role,
                  const ShardReceipt& receipt) {
  const ShardPlace& place = layout.places[role];
  if (!accept_receipt(txn, place.node, receipt)) return false;
  if (receipt.is_empty() || !txn.has_reached(feature::kExactMarks)) return true;
  const ShardKey key{layout.object_id, layout.chunk_index,
                     ShardRole{static_cast<std::uint8_t>(role)}};
  log_new_shard(txn.state.view(), place.node, {key, place.write_id});
  return true;
}

void forget_run_marks(Transaction& txn) {
  erase_mark_rows(txn.state.view(), kRunMarkRows);
  erase_mark_rows(txn.state.view(), kNewShardRows);
}

std::string read_new_shards(StateView& view, NodeId node, std::uint64_t skipped) {
  const pb::DriveCheck check = get_drive_check(view, node);
  std::string entries;
  if (skipped < check.confirmed() || skipped >= check.logged()) return entries;
  const std::uint64_t first = skipped / kNewShardsPerPage;
  for (std::uint64_t number = first; number < first + kNewShardPagesPerRead; ++number) {
    if (number == check.logged() / kNewShardsPerPage) {
      entries += check.open_page();
      break;
    }
    const auto page =
        view.get_record<pb::NewShardPage>(kTopology, new_shard_page_key(node, number));
    if (!page) break;
    entries += page->entries();
  }
  entries.erase(0, skipped % kNewShardsPerPage * NewShard::kSizeBytes);
  return entries;
}

Result<void> apply_confirm_shards(Transaction& txn, pb::ConfirmShards& command) {
  const NodeId node{command.node()};
  StateView& view = txn.state.view();
  pb::DriveCheck check = get_drive_check(view, node);
  if (command.count() > check.logged())
    return make_error(ErrorCode::Conflict, "the node's log of new shards is shorter");
  if (command.count() <= check.confirmed()) return {};
  const auto count =
      std::min<std::uint64_t>(command.count(), check.confirmed() + kConfirmedAtOnceMax);
  for (std::uint64_t page = check.confirmed() / kNewShardsPerPage; page < count / kNewShardsPerPage;
       ++page)
    view.erase(kTopology, new_shard_page_key(node, page));
  check.set_confirmed(count);
  view.put(kTopology, drive_check_key(node), encode_record(std::move(check)));
  return {};
}

void read_run_marks(StateView& view, NodeId node, pb::DriveMarks& out) {
  const std::string prefix = drive_check_key(node);
  Cursor cursor{view, kTopology, keys::after_prefix(prefix)};
  for (cursor.seek(prefix); cursor.valid(); cursor.next()) {
    if (cursor.key() == prefix) {
      *out.mutable_check() = view.decode<pb::DriveCheck>(cursor.value()).value_or(pb::DriveCheck{});
    } else if (auto row = view.decode<pb::RunMark>(cursor.value())) {
      *out.add_runs() = *std::move(row);
    }
  }
}

Result<void> apply_open_drives(Transaction& txn, pb::OpenDrives& command) {
  const NodeId node{command.node()};
  const auto is_invalid = [](const pb::ListedRun& run) { return run.run() == 0; };
  if (node == NodeId{} || command.runs_size() > kListedRunsMax ||
      std::any_of(command.runs().begin(), command.runs().end(), is_invalid))
    return make_error(ErrorCode::InvalidArgument, "invalid list of drive runs");
  StateView& view = txn.state.view();
  pb::DriveMarks stored;
  read_run_marks(view, node, stored);
  pb::DriveCheck check = stored.check();
  if (check.revision() != command.revision())
    return make_error(ErrorCode::Conflict, "the marks of the node's drives have changed");
  const bool is_first = check.revision() == 0;
  if (command.is_heartbeat()) {
    if (is_first) return make_error(ErrorCode::Conflict, "the node has not listed its drives");
    if (command.is_reverted()) {
      check.set_requested(check.requested() + 1);
      check.set_lost(check.requested());
    }
    check.set_revision(check.revision() + 1);
    view.put(kTopology, drive_check_key(node), encode_record(std::move(check)));
    return {};
  }
  if (is_first) {
    check.set_requested(command.first_check());
    check.set_completed(command.first_check());
    erase_mark_rows(view, keys::drive_mark_prefix(node));
  } else if (command.completed() <= check.requested()) {
    check.set_completed(std::max(check.completed(), command.completed()));
  }
  check.set_revision(check.revision() + 1);

  RunMarkRows rows;
  for (const pb::RunMark& row : stored.runs()) rows.emplace(row.run(), row);
  const bool is_loss = !merge_runs(txn, command, rows) || is_first;
  if (is_loss) {
    check.set_requested(check.requested() + 1);
    check.set_lost(check.requested());
  }
  for (const pb::RunMark& row : stored.runs()) {
    if (!rows.contains(row.run())) view.erase(kTopology, run_mark_key(node, row.run()));
  }
  for (auto& [run, row] : rows) {
    // The receipt of a moved shard names its first drive, and not the one that may have lost it.
    if (is_loss && may_still_commit(txn, check.moved_epoch()))
      row.set_moved_through(std::max(row.mark(), row.end()));
    view.put(kTopology, run_mark_key(node, run), encode_record(std::move(row)));
  }
  view.put(kTopology, drive_check_key(node), encode_record(std::move(check)));
  return {};
}

Result<void> apply_raise_drive_mark(Transaction& txn, pb::RaiseDriveMark& command) {
  const NodeId node{command.node()};
  const ShardReceipt receipt{RunId{command.run()}, Sequence{command.sequence()}};
  if (node == NodeId{} || receipt.is_empty())
    return make_error(ErrorCode::InvalidArgument, "invalid shard receipt");
  if (!accept_receipt(txn, node, receipt))
    return make_error(ErrorCode::Conflict, "the drive has lost the copy of the shard");
  if (command.has_layout()) return {};
  StateView& view = txn.state.view();
  pb::DriveCheck check = get_drive_check(view, node);
  check.set_moved_epoch(txn.system.write_epoch());
  view.put(kTopology, drive_check_key(node), encode_record(std::move(check)));
  return {};
}

}  // namespace predastore::meta
