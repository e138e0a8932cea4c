#include "copy/pass/key_plan.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <set>
#include <span>

#include "base/text.h"
#include "meta/state/position.h"

namespace predastore::copy {
namespace {

__extension__ using Rank = unsigned __int128;  // a position as a number

// Between versions of the same millisecond. It leaves room for others that are listed later.
constexpr Rank kRankStep = Rank{1} << 48;
constexpr std::int64_t kIdTimeToleranceMs = 3'600'000;

Rank rank_of(std::string_view position) {
  Rank rank = 0;
  for (const char byte : position) rank = rank << 8 | static_cast<unsigned char>(byte);
  return rank;
}

std::string position_of(Rank rank) {
  std::string position(meta::position::kBytes, '\0');
  for (auto byte = position.rbegin(); byte != position.rend(); ++byte, rank >>= 8)
    *byte = static_cast<char>(rank & 0xFF);
  return position;
}

Rank natural_rank(const SourceVersion& version) {
  const auto own = position_in_id(version);
  return rank_of(own ? *own : meta::position::make(version.last_modified_ms, "\x80"));
}

// Times do not order versions: they tie, and AWS dates a multipart object by its start. Moves each
// rank as little as necessary, so that they ascend strictly between the bounds.
void spread_between(Rank lower, Rank upper, std::span<Rank> ranks) {
  const Rank step = std::min(kRankStep, (upper - lower) / (ranks.size() + 1));
  for (Rank& rank : ranks) {
    rank = std::min(rank, upper - step);
    if (rank <= lower) rank = lower + std::min(step, upper - lower);
    lower = rank;
  }
  for (auto rank = ranks.rbegin(); rank != ranks.rend(); ++rank) {
    if (*rank >= upper) *rank = upper - 1;
    upper = *rank;
  }
}

// Marked versions keep their positions. A new version of the same time goes above them.
void avoid_taken_ranks(const std::set<Rank>& taken, std::span<Rank> ranks) {
  Rank upper = ~Rank{0};
  for (auto rank = ranks.rbegin(); rank != ranks.rend(); ++rank) {
    while (taken.contains(*rank) && upper - *rank > 1)
      *rank += std::min(kRankStep, (upper - *rank) / 2);
    upper = *rank;
  }
}

bool is_same_listing(const SourceVersion& left, const SourceVersion& right) {
  return left.is_delete_marker == right.is_delete_marker && left.etag == right.etag &&
         left.size_bytes == right.size_bytes && left.last_modified_ms == right.last_modified_ms;
}

// See store_placeholder(). It keeps its position, which the version gets if it can be copied.
bool is_placeholder(const SourceVersion& local, const SourceVersion& source) {
  return local.is_delete_marker && local.last_modified_ms == source.last_modified_ms;
}

}  // namespace

std::optional<std::string> position_in_id(const SourceVersion& version) {
  auto own = meta::position::from_id(version.version_id);
  if (own &&
      std::abs(meta::position::time_ms_of(*own) - version.last_modified_ms) >= kIdTimeToleranceMs)
    own.reset();
  return own;
}

std::vector<VersionTask> plan_key(const std::vector<SourceVersion>& source,
                                  const std::vector<LocalVersion>& local, bool checks) {
  std::map<std::string_view, const LocalVersion*> unlisted;
  for (const LocalVersion& each : local) unlisted.emplace(each.version.version_id, &each);

  std::set<Rank> taken;

  // Oldest first. A local version that is out of order is copied again.
  std::vector<Rank> ranks;
  std::vector<bool> is_present;
  std::vector<bool> is_identical;
  Rank lower = 0;
  std::size_t gap_begin = 0;
  for (auto version = source.rbegin(); version != source.rend(); ++version) {
    const auto found = unlisted.extract(version->version_id);
    const Rank rank = found ? rank_of(found.mapped()->position) : 0;
    const bool is_in_order = rank > lower && rank - lower > ranks.size() - gap_begin;
    is_present.push_back(is_in_order && is_same_listing(found.mapped()->version, *version));
    is_identical.push_back(is_present.back() && !version->digest.empty() &&
                           version->digest == found.mapped()->version.digest);
    const bool keeps_rank =
        is_present.back() || (is_in_order && is_placeholder(found.mapped()->version, *version));
    if (found && version->is_delete_marker && !found.mapped()->version.is_delete_marker)
      taken.insert(rank);
    if (keeps_rank) {
      spread_between(lower, rank, std::span{ranks}.subspan(gap_begin));
      lower = rank;
      gap_begin = ranks.size() + 1;
    }
    ranks.push_back(keeps_rank ? rank : natural_rank(*version));
  }
  spread_between(lower, ~Rank{0}, std::span{ranks}.subspan(gap_begin));
  for (const auto& [id, each] : unlisted) taken.insert(rank_of(each->position));
  avoid_taken_ranks(taken, ranks);

  std::vector<VersionTask> tasks;
  for (auto each = local.rbegin(); each != local.rend(); ++each) {
    if (unlisted.contains(each->version.version_id))
      tasks.push_back({Action::remove, each->version});
  }
  const auto add = [&](Action action, std::size_t newest_first) {
    const std::string position = position_of(ranks[source.size() - 1 - newest_first]);
    tasks.push_back({action, source[newest_first], to_hex(as_bytes(position))});
    tasks.back().version.is_identical = is_identical[source.size() - 1 - newest_first];
  };
  for (std::size_t i = 0; i < source.size(); ++i) {
    if (!is_present[source.size() - 1 - i]) add(Action::copy, i);
  }
  for (std::size_t i = 0; checks && i < source.size(); ++i) {
    if (is_present[source.size() - 1 - i] && !source[i].is_delete_marker) add(Action::check, i);
  }
  return tasks;
}

const SourceVersion* version_deleted_by(const VersionTask& task,
                                        const std::vector<LocalVersion>& local) {
  if (task.action == Action::remove) return &task.version;
  if (!task.version.is_delete_marker || task.version.version_id != kNullVersionId) return nullptr;
  for (const LocalVersion& each : local) {
    if (each.version.version_id == kNullVersionId && !each.version.is_delete_marker)
      return &each.version;
  }
  return nullptr;
}

// Some sources list whole seconds.
bool is_hidden_since(const std::vector<SourceVersion>& source, std::int64_t time_ms) {
  const auto object = std::ranges::find(source, false, &SourceVersion::is_delete_marker);
  if (object == source.begin() || object == source.end()) return false;
  const std::int64_t marker_ms = std::prev(object)->last_modified_ms;
  return marker_ms >= time_ms || marker_ms == time_ms - time_ms % 1000;
}

}  // namespace predastore::copy
