#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "copy/orders/order.h"
#include "s3wire/origin_protocol.h"
#include "standby/follow/time_hold.h"

namespace predastore::standby {

using VersionName = std::pair<std::string, std::string>;  // key and version id

// Turns the rows of a bucket's feed into tasks, and their results into applied rounds. A version
// has at most one running and one waiting task, so a slow version delays only itself and costs no
// memory. Without I/O.
class ChangeWindow {
 public:
  // `round_ms` is the time of the last applied round.
  explicit ChangeWindow(std::int64_t round_ms) : round_ms_(round_ms) {}

  // A change without a row of its own is dated after `after_ms`.
  void add(Round round, std::span<const s3::origin::Change> rows, std::int64_t after_ms);
  // The tasks of one order, by default of the smallest size. None if all have grown meanwhile.
  std::vector<copy::VersionTask> take_batch(std::optional<copy::TransferSize> size = {});
  // For a task of a pass or a retry. False if another task already synchronizes the version.
  bool claim(const copy::SourceVersion& version);
  void finish(const copy::SourceVersion& version, bool is_gone);
  // The oldest rounds whose tasks have all finished, as one.
  std::optional<Round> take_applied();

  bool has_batch() const { return !ready_.empty(); }
  bool has_batch(copy::TransferSize size) const { return ready_.contains(size); }
  bool has_rounds() const { return !rounds_.empty(); }
  std::size_t waiting_count() const { return waiting_.size(); }
  std::size_t running_count() const { return running_.size(); }

 private:
  struct OpenRound {
    Round round{};
    std::size_t task_count = 0;
  };
  using Rounds = std::map<std::uint64_t, OpenRound>;
  struct Entry {
    copy::VersionTask task{};
    std::uint64_t round = 0;                 // the first with a row of it; 0 for a claim
    std::optional<std::uint64_t> content{};  // that its rows have created
    bool is_copy = false;
  };

  void add_row(const s3::origin::Change& row, std::int64_t after_ms);
  void note_rename(const s3::origin::Change& created, const s3::origin::Change& removed);
  void note_vanished(const Entry& entry);
  void merge_if_applied(Rounds::iterator round);

  std::int64_t round_ms_;
  std::uint64_t last_round_ = 0;
  Rounds rounds_;
  std::map<VersionName, Entry> waiting_;
  std::map<VersionName, Entry> running_;
  // Waiting, and not running. No queue is empty.
  std::map<copy::TransferSize, std::deque<VersionName>> ready_;
};

}  // namespace predastore::standby
