#include "sim/linearizability.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace predastore::sim {
namespace {

using Kind = RegisterOperation::Kind;
constexpr std::int64_t kBeforeAll = std::numeric_limits<std::int64_t>::min();

// The write of a value and the reads that returned it.
struct Zone {
  bool is_written = false;
  std::int64_t write_begin = RegisterOperation::kUnknown;
  std::int64_t first_end = RegisterOperation::kUnknown;
  std::int64_t last_begin = kBeforeAll;
};

std::map<std::uint64_t, Zone> zones_of(const std::vector<RegisterOperation>& history) {
  std::map<std::uint64_t, Zone> zones;
  zones[0] = {true, kBeforeAll, kBeforeAll, kBeforeAll};  // absent, as it was before all
  for (const RegisterOperation& operation : history) {
    Zone& zone = zones[operation.value];
    if (operation.kind == Kind::write) {
      zone.is_written = true;
      zone.write_begin = operation.begin;
    }
    zone.first_end = std::min(zone.first_end, operation.end);
    zone.last_begin = std::max(zone.last_begin, operation.begin);
  }
  return zones;
}

bool has_zones(const std::vector<RegisterOperation>& history) {
  return std::ranges::all_of(history, [](const RegisterOperation& operation) {
    return operation.kind == Kind::read ||
           (operation.kind == Kind::write && !operation.only_if_absent);
  });
}

// Where every value is written once, a write and the reads of its value stand together in every
// order that explains them. So two such groups contradict each other when each has an operation
// that ended before one of the other began (Gibbons and Korach, Testing Shared Memories, 1997).
// Unlike a search this always comes to an end, however many operations overlap.
std::optional<std::string> find_contradiction_of_zones(
    const std::vector<RegisterOperation>& history) {
  const std::map<std::uint64_t, Zone> zones = zones_of(history);
  for (const auto& [value, zone] : zones) {
    if (!zone.is_written) return "value " + std::to_string(value) + " was read and never written";
    if (zone.first_end < zone.write_begin)
      return "value " + std::to_string(value) + " was read before it was written";
  }
  for (auto one = zones.begin(); one != zones.end(); ++one) {
    for (auto other = std::next(one); other != zones.end(); ++other) {
      if (one->second.first_end < other->second.last_begin &&
          other->second.first_end < one->second.last_begin) {
        return "no order explains the reads of the values " + std::to_string(one->first) + " and " +
               std::to_string(other->first);
      }
    }
  }
  return std::nullopt;
}

constexpr std::size_t kStatesMax = 200'000;

// One way the world may be: the value of the key, and which of the operations that have begun and
// not ended took effect already.
struct Possible {
  std::uint64_t value = 0;
  std::vector<std::uint32_t> taken;  // sorted
  friend auto operator<=>(const Possible&, const Possible&) = default;
};

std::optional<std::uint64_t> take_effect(const RegisterOperation& operation, std::uint64_t value) {
  switch (operation.kind) {
    case Kind::write:
      if (operation.only_if_absent && value != 0) return std::nullopt;
      return operation.value;
    case Kind::erase: return 0;
    case Kind::read: break;
  }
  return std::nullopt;
}

class Search {
 public:
  explicit Search(std::vector<RegisterOperation> history) : history_(std::move(history)) {
    possible_.insert(Possible{});
    for (const RegisterOperation& operation : history_) {
      if (operation.kind == Kind::read) read_values_.insert(operation.value);
    }
  }

  std::optional<std::string> run(bool* is_inconclusive) {
    // Ends come after begins of the same instant: they overlap.
    std::vector<std::pair<std::pair<std::int64_t, int>, std::uint32_t>> events;
    for (std::uint32_t i = 0; i < history_.size(); ++i) {
      events.push_back({{history_[i].begin, 0}, i});
      if (history_[i].end != RegisterOperation::kUnknown)
        events.push_back({{history_[i].end, 1}, i});
    }
    std::ranges::sort(events);
    for (const auto& [when, index] : events) {
      if (when.second == 0) {
        begin(index);
        continue;
      }
      const bool is_explained = end(index);
      if (possible_.size() > kStatesMax || has_given_up_) {
        if (is_inconclusive != nullptr) *is_inconclusive = true;
        return std::nullopt;
      }
      if (!is_explained) return describe(index);
    }
    return std::nullopt;
  }

 private:
  // A read changes nothing, so it is taken as soon as the value is right: whatever can follow
  // without it can follow with it.
  void take_reads(Possible& world) const {
    for (const std::uint32_t other : open_) {
      if (history_[other].kind != Kind::read || history_[other].value != world.value) continue;
      const auto place = std::ranges::lower_bound(world.taken, other);
      if (place == world.taken.end() || *place != other) world.taken.insert(place, other);
    }
  }

  void begin(std::uint32_t index) {
    open_.insert(index);
    if (history_[index].kind != Kind::read) return;
    std::set<Possible> worlds;
    for (Possible world : possible_) {
      take_reads(world);
      worlds.insert(std::move(world));
    }
    possible_ = std::move(worlds);
  }

  // Operation `index` has ended: only worlds remain in which it took effect, just now at the
  // latest.
  bool end(std::uint32_t index) {
    std::set<Possible> reached;
    std::set<Possible> seen;
    std::vector<Possible> todo(possible_.begin(), possible_.end());
    while (!todo.empty()) {
      Possible world = std::move(todo.back());
      todo.pop_back();
      if (!seen.insert(world).second) continue;
      has_given_up_ = seen.size() > kStatesMax * 4;
      if (has_given_up_) return false;
      if (std::ranges::binary_search(world.taken, index)) {
        std::erase(world.taken, index);
        reached.insert(std::move(world));
        continue;
      }
      bool has_erased = false;
      for (const std::uint32_t other : open_) {
        if (history_[other].kind == Kind::read) continue;
        if (std::ranges::binary_search(world.taken, other)) continue;
        if (is_pointless(other, world) || has_earlier_equivalent(other, world)) continue;
        // Of deletes without an answer one is as good as another.
        if (is_open_for_ever(other) && history_[other].kind == Kind::erase &&
            std::exchange(has_erased, true))
          continue;
        const auto value = take_effect(history_[other], world.value);
        if (!value) continue;
        Possible next{*value, world.taken};
        next.taken.insert(std::ranges::upper_bound(next.taken, other), other);
        take_reads(next);
        todo.push_back(std::move(next));
      }
    }
    open_.erase(index);
    possible_.clear();
    for (const Possible& world : reached) {
      if (!is_covered(world, reached)) possible_.insert(world);
    }
    return !possible_.empty();
  }

  // A write without an answer can wait with its effect until somebody reads its value: in between
  // the value would only be in the way.
  bool is_pointless(std::uint32_t index, const Possible& world) const {
    if (history_[index].kind != Kind::write || !is_open_for_ever(index)) return false;
    return std::ranges::none_of(open_, [&](std::uint32_t other) {
      return history_[other].kind == Kind::read && history_[other].value == history_[index].value &&
             !std::ranges::binary_search(world.taken, other);
    });
  }
  // Writes whose values are never read can be exchanged, so they take effect in the order of their
  // ends. Otherwise the writes that a hanging drive holds up cost 2^n states.
  bool has_earlier_equivalent(std::uint32_t index, const Possible& world) const {
    const auto is_unread = [this](std::uint32_t each) {
      const RegisterOperation& operation = history_[each];
      return operation.kind == Kind::write && !operation.only_if_absent &&
             !is_open_for_ever(each) && !read_values_.contains(operation.value);
    };
    return is_unread(index) && std::ranges::any_of(open_, [&](std::uint32_t other) {
             return std::pair{history_[other].end, other} < std::pair{history_[index].end, index} &&
                    is_unread(other) && !std::ranges::binary_search(world.taken, other);
           });
  }
  bool is_open_for_ever(std::uint32_t index) const {
    return history_[index].end == RegisterOperation::kUnknown;
  }
  // An operation without an answer may still take effect, or never. So whatever can follow when it
  // has can follow when it has not.
  bool is_covered(const Possible& world, const std::set<Possible>& all) const {
    return std::ranges::any_of(world.taken, [&](std::uint32_t index) {
      if (!is_open_for_ever(index)) return false;
      Possible without = world;
      std::erase(without.taken, index);
      return all.contains(without);
    });
  }

  std::string describe(std::uint32_t index) const {
    const RegisterOperation& operation = history_[index];
    const char* kind = operation.kind == Kind::write   ? "write"
                       : operation.kind == Kind::erase ? "delete"
                                                       : "read";
    return std::string("no order explains the ") + kind + " of value " +
           std::to_string(operation.value) + " from " + std::to_string(operation.begin) + " to " +
           std::to_string(operation.end);
  }

  std::vector<RegisterOperation> history_;
  std::set<std::uint32_t> open_;
  std::set<std::uint64_t> read_values_;
  std::set<Possible> possible_;
  bool has_given_up_ = false;  // there were too many worlds to look at
};

}  // namespace

std::optional<std::string> find_contradiction(std::vector<RegisterOperation> history,
                                              bool* is_inconclusive) {
  std::set<std::uint64_t> read;
  for (const RegisterOperation& operation : history) {
    if (operation.kind == Kind::read) read.insert(operation.value);
  }
  // A write without an answer that nobody read explains nothing: it is as if it never happened.
  // (With conditions it might explain one that failed; failed ones are not in the history, so it
  // can only be in the way.)
  std::erase_if(history, [&](const RegisterOperation& operation) {
    return operation.kind == Kind::write && operation.end == RegisterOperation::kUnknown &&
           !read.contains(operation.value);
  });
  // A read without an answer says nothing.
  std::erase_if(history, [](const RegisterOperation& operation) {
    return operation.kind == Kind::read && operation.end == RegisterOperation::kUnknown;
  });
  if (has_zones(history)) return find_contradiction_of_zones(history);
  Search search(std::move(history));
  return search.run(is_inconclusive);
}

}  // namespace predastore::sim
