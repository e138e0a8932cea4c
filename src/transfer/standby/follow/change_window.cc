#include "standby/follow/change_window.h"

#include <algorithm>
#include <iterator>

#include "copy/pass/listings.h"
#include "meta/feed.h"

namespace predastore::standby {
namespace {

using meta::ChangeKind;

constexpr std::size_t kChangeBatchTasks = 32;
constexpr std::uint64_t kChangeBatchBytes = std::uint64_t{16} << 20;
constexpr std::uint64_t kMultipartMinBytes = std::uint64_t{5} << 20;

bool changes_only_attributes(ChangeKind kind) {
  return kind == ChangeKind::tagging_put || kind == ChangeKind::tagging_removal ||
         kind == ChangeKind::retention || kind == ChangeKind::legal_hold ||
         kind == ChangeKind::transition;
}

// The copy of a multipart object has another ETag.
std::uint64_t content_of(const s3::origin::Change& row) {
  return row.size_bytes >= kMultipartMinBytes ? row.size_bytes : copy::fingerprint_of(row.etag);
}

// Removals, tags and locks transfer no data.
std::uint64_t transfer_bytes_of(const copy::VersionTask& task) {
  const bool has_data = task.sync->expected != copy::Action::remove && task.sync->last_ms != 0;
  return has_data ? task.version.size_bytes : 0;
}

}  // namespace

void ChangeWindow::add(Round round, std::span<const s3::origin::Change> rows,
                       std::int64_t after_ms) {
  round.time_ms = std::max(round.time_ms, round_ms_);
  const auto added = rounds_.emplace(++last_round_, OpenRound{std::move(round)}).first;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (i > 0) note_rename(rows[i - 1], rows[i]);
    add_row(rows[i], after_ms);
  }
  round_ms_ = added->second.round.time_ms;
  merge_if_applied(added);
}

void ChangeWindow::add_row(const s3::origin::Change& row, std::int64_t after_ms) {
  const auto kind = static_cast<ChangeKind>(row.kind);
  if (kind == ChangeKind::test) return;
  OpenRound& open = rounds_.at(last_round_);
  const VersionName name{row.key, row.version_id.empty() ? kNullVersionId : row.version_id};
  Entry& entry = waiting_[name];
  if (entry.round == 0) {
    entry.round = last_round_;
    entry.task = {.action = copy::Action::sync, .sync = copy::SyncRequest{.after_ms = after_ms}};
    ++open.task_count;
    if (!running_.contains(name)) ready_[copy::TransferSize::small].push_back(name);
  }
  entry.task.version = {.key = name.first,
                        .version_id = name.second,
                        .last_modified_ms = row.last_modified_ms,
                        .etag = row.etag,
                        .size_bytes = row.size_bytes,
                        .is_delete_marker = row.is_delete_marker};
  copy::SyncRequest& sync = *entry.task.sync;
  sync.expected = copy::Action::check;
  // The source cannot date a change back into an earlier round.
  sync.last_row_ms = std::max(round_ms_ + 1, std::min(row.time_ms, open.round.time_ms));
  if (sync.first_row_ms == 0) sync.first_row_ms = sync.last_row_ms;
  if (changes_only_attributes(kind)) return;

  sync.last_ms = sync.last_row_ms;
  if (kind == ChangeKind::acl) return;
  sync.renamed_from.clear();
  if (sync.first_ms == 0) sync.first_ms = sync.last_ms;
  const bool is_removal = kind == ChangeKind::removal || kind == ChangeKind::expiration;
  if (is_removal) {
    sync.expected = copy::Action::remove;
    sync.removed_ms = sync.last_ms;
  }
  if (is_removal || row.is_delete_marker) {
    // Within one round, the row of a new name precedes this one.
    if (entry.round != last_round_) note_vanished(entry);
    entry.content.reset();
  } else {
    entry.content = content_of(row);
    // The parts of an upload can be copies.
    entry.is_copy = kind == ChangeKind::copy || kind == ChangeKind::multipart_upload ||
                    kind == ChangeKind::imported;
  }
}

// RenameObject writes these two rows. For a small object, a GET costs no more than a HEAD.
void ChangeWindow::note_rename(const s3::origin::Change& created,
                               const s3::origin::Change& removed) {
  if (static_cast<ChangeKind>(created.kind) != ChangeKind::copy ||
      static_cast<ChangeKind>(removed.kind) != ChangeKind::removal || !created.version_id.empty() ||
      created.etag != removed.etag || created.last_modified_ms != removed.last_modified_ms ||
      copy::transfer_size_of(created.size_bytes) == copy::TransferSize::small)
    return;
  std::string old_key = removed.key;
  // The old name may itself be the result of a rename that is not copied yet.
  for (const auto* entries : {&running_, &waiting_}) {
    const auto found = entries->find(VersionName{removed.key, kNullVersionId});
    if (found == entries->end()) continue;
    const auto& sync = found->second.task.sync;
    if (sync && !sync->renamed_from.empty()) old_key = sync->renamed_from;
  }
  waiting_.at(VersionName{created.key, kNullVersionId}).task.sync->renamed_from =
      std::move(old_key);
}

// A large version gets its own order, because an order ends with its slowest task.
// Every task starts in the queue of the small ones, because later rows can change its size.
std::vector<copy::VersionTask> ChangeWindow::take_batch(std::optional<copy::TransferSize> size) {
  std::vector<copy::VersionTask> tasks;
  const auto queue = size ? ready_.find(*size) : ready_.begin();
  if (queue == ready_.end()) return tasks;
  std::deque<VersionName>& names = queue->second;
  for (std::uint64_t bytes = 0; !names.empty() && tasks.size() < kChangeBatchTasks;
       names.pop_front()) {
    const auto entry = waiting_.find(names.front());
    const copy::VersionTask& task = entry->second.task;
    if (const auto own = copy::transfer_size_of(transfer_bytes_of(task)); own > queue->first) {
      ready_[own].push_back(names.front());
      continue;
    }
    bytes += transfer_bytes_of(task);
    if (bytes > kChangeBatchBytes && !tasks.empty()) break;
    tasks.push_back(task);
    running_.insert(waiting_.extract(entry));
  }
  if (names.empty()) ready_.erase(queue);
  return tasks;
}

bool ChangeWindow::claim(const copy::SourceVersion& version) {
  const VersionName name{version.key, version.version_id};
  return !waiting_.contains(name) && running_.try_emplace(name).second;
}

void ChangeWindow::finish(const copy::SourceVersion& version, bool is_gone) {
  const auto finished = running_.extract({version.key, version.version_id});
  if (!finished) return;
  if (waiting_.contains(finished.key()))
    ready_[copy::TransferSize::small].push_back(finished.key());
  const auto round = rounds_.find(finished.mapped().round);
  if (round == rounds_.end()) return;
  if (is_gone) note_vanished(finished.mapped());
  --round->second.task_count;
  merge_if_applied(round);
}

std::optional<Round> ChangeWindow::take_applied() {
  if (rounds_.empty() || rounds_.begin()->second.task_count > 0) return std::nullopt;
  return std::move(rounds_.extract(rounds_.begin()).mapped().round);
}

void ChangeWindow::note_vanished(const Entry& entry) {
  if (entry.content) rounds_.at(entry.round).round.add_vanished(*entry.content, entry.is_copy);
}

void ChangeWindow::merge_if_applied(Rounds::iterator round) {
  const auto absorb_next = [this](Rounds::iterator first) {
    const auto next = std::next(first);
    if (next == rounds_.end() || first->second.task_count + next->second.task_count > 0) return;
    first->second.round.append(next->second.round);
    rounds_.erase(next);
  };
  absorb_next(round);
  if (round != rounds_.begin()) absorb_next(std::prev(round));
}

}  // namespace predastore::standby
