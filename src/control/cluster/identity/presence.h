#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/identity/group_memory.h"
#include "env/clock.h"
#include "model/ids.h"

namespace predastore::cluster {

// One run of a node's process, as it makes itself known to other nodes.
struct Presence {
  std::uint64_t incarnation = 0;  // random, new at each start, never 0
  // A digest of the machine and of the socket there. Two processes of one place cannot live at the
  // same time, so the later one is a restart. 0: not known.
  std::uint64_t place = 0;
  std::string where;                  // for people
  std::optional<GroupNews> groups{};  // none: of a build that does not tell
};

// What a node hears from another one that it makes itself known to.
struct PresenceAnswer {
  bool is_holder = false;     // the identity is the caller's
  bool is_contested = false;  // two runs with this identity live
  std::uint64_t held_ms = 0;  // for how long whichever has it has had it
  std::string other;          // where the other one runs, if there is one
  std::optional<GroupNews> groups{};
};

// A second process with the identity of a node, as a copied machine is.
struct CloneSighting {
  NodeId node;
  std::string where;
};

// Who has which identity, from the view of one node: the first that is heard, for as long as it
// goes on. Another run with the same identity gets it when the first is silent for kIdentityLease,
// or at once when it comes from the same place. That both are alive is certain only when the first
// speaks again after the second one has.
class PresenceBook {
 public:
  PresenceAnswer hear(NodeId node, const Presence& presence, Instant now);
  // Those that were heard not long ago, one for each node.
  std::vector<CloneSighting> clones(Instant now) const;

 private:
  struct Rival {
    Presence presence;
    Instant first{};
    Instant heard{};
    bool is_live = false;  // the holder was heard after it began
  };
  struct Entry {
    Presence holder;
    Instant since{};
    Instant heard{};
    std::uint64_t before = 0;  // the incarnation whose place the holder took over
    std::vector<Rival> rivals;
  };
  static bool may_take_over(const Entry& entry, const Presence& presence, Instant now);

  std::map<NodeId, Entry> entries_;
};

inline constexpr Duration kIdentityLease = 5s;

// A round of answers, from all nodes that could be asked.
class PresenceRound {
 public:
  void add(const PresenceAnswer& answer);
  // Nobody says that the identity is another one's.
  bool is_clear() const { return is_clear_; }
  // Another one lives and has had the identity for longer. Both compare the same two times, so one
  // of them stays.
  bool is_refused() const { return is_contested_ && other_held_ms_ > own_held_ms_; }
  // Where the other one runs, when it lives.
  const std::string& other() const { return other_; }
  std::uint64_t other_held_ms() const { return other_held_ms_; }

 private:
  bool is_clear_ = true;
  bool is_contested_ = false;
  std::uint64_t own_held_ms_ = 0;
  std::uint64_t other_held_ms_ = 0;
  std::string other_;
};

// {incarnation u64, place u64, where string}, and its answer {holder u8, contested u8, held ms u64,
// other string}, little-endian; after both the news of groups, if there are any. A later version
// appends.
std::string encode_presence(const Presence& presence);
Result<Presence> decode_presence(ByteSpan bytes);  // Corruption
std::string encode_presence_answer(const PresenceAnswer& answer);
Result<PresenceAnswer> decode_presence_answer(ByteSpan bytes);  // Corruption

}  // namespace predastore::cluster
