#include "cluster/identity/presence.h"

#include <algorithm>

#include "model/wire.h"

namespace predastore::cluster {
namespace {

constexpr std::size_t kWhereMaxBytes = 512;
constexpr std::size_t kRivalsMax = 8;
constexpr Duration kRememberedFor = 600s;
// A holder that is heard so soon after its rival began may have ended just before.
constexpr Duration kOverlapMin = 500ms;

std::uint64_t ms_since(Instant since, Instant now) {
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(now - since).count());
}

void group_news_fields(auto& io, auto& groups) {
  if (!io.has_more(groups.has_value())) return;
  io.set(groups, GroupNews{});
  io(groups->group);
  std::uint64_t previous = 0;
  io.list(groups->replaced, wire::Count32{kReplacedGroupsMax}, [&](auto& group) {
    io(group);
    io.check(group > previous);
    previous = group;
  });
  if (io.has_more(groups->commit_index != 0)) io(groups->commit_index);
}

}  // namespace

bool PresenceBook::may_take_over(const Entry& entry, const Presence& presence, Instant now) {
  if (entry.holder.incarnation == 0 || now - entry.heard > kIdentityLease) return true;
  // What was taken for gone and speaks again lives beside the holder, whatever its place says.
  const bool is_back = presence.incarnation == entry.before;
  return !is_back && presence.place != 0 && presence.place == entry.holder.place;
}

PresenceAnswer PresenceBook::hear(NodeId node, const Presence& presence, Instant now) {
  Entry& entry = entries_[node];
  std::erase_if(entry.rivals, [now](const Rival& rival) {
    return now - rival.heard > (rival.is_live ? kRememberedFor : kIdentityLease);
  });
  if (presence.incarnation != entry.holder.incarnation && may_take_over(entry, presence, now)) {
    std::erase_if(entry.rivals, [&](const Rival& rival) {
      return rival.presence.incarnation == presence.incarnation;
    });
    entry.before = entry.holder.incarnation;
    entry.since = now;
    entry.holder = presence;
  }
  PresenceAnswer answer;
  answer.held_ms = ms_since(entry.since, now);
  if (presence.incarnation == entry.holder.incarnation) {
    entry.heard = now;
    answer.is_holder = true;
    for (Rival& rival : entry.rivals) {
      if (now - rival.heard > kIdentityLease) continue;
      rival.is_live = rival.is_live || now - rival.first >= kOverlapMin;
      if (!rival.is_live) continue;
      answer.is_contested = true;
      answer.other = rival.presence.where;
    }
    return answer;
  }
  auto rival = std::ranges::find_if(entry.rivals, [&](const Rival& each) {
    return each.presence.incarnation == presence.incarnation;
  });
  if (rival == entry.rivals.end()) {
    if (entry.rivals.size() == kRivalsMax) entry.rivals.erase(entry.rivals.begin());
    rival = entry.rivals.insert(entry.rivals.end(), Rival{presence, now, now});
  }
  rival->heard = now;
  answer.is_contested = rival->is_live;
  answer.other = entry.holder.where;
  return answer;
}

std::vector<CloneSighting> PresenceBook::clones(Instant now) const {
  std::vector<CloneSighting> found;
  for (const auto& [node, entry] : entries_) {
    const auto last = std::find_if(
        entry.rivals.rbegin(), entry.rivals.rend(),
        [now](const Rival& rival) { return rival.is_live && now - rival.heard <= kRememberedFor; });
    if (last != entry.rivals.rend()) found.push_back({node, last->presence.where});
  }
  return found;
}

void PresenceRound::add(const PresenceAnswer& answer) {
  if (answer.is_holder) {
    own_held_ms_ = std::max(own_held_ms_, answer.held_ms);
  } else {
    is_clear_ = false;
    if (answer.is_contested) other_held_ms_ = std::max(other_held_ms_, answer.held_ms);
  }
  if (!answer.is_contested) return;
  is_contested_ = true;
  other_ = answer.other;
}

constexpr auto kPresenceFields = [](auto& io, auto& presence) {
  io(presence.incarnation, presence.place);
  io.check(presence.incarnation != 0);
  io.text(presence.where, kWhereMaxBytes);
  group_news_fields(io, presence.groups);
};

std::string encode_presence(const Presence& presence) {
  return wire::encode(kPresenceFields, presence);
}

Result<Presence> decode_presence(ByteSpan bytes) {
  return wire::decode<Presence>(kPresenceFields, bytes, "malformed presence request");
}

constexpr auto kPresenceAnswerFields = [](auto& io, auto& answer) {
  io(answer.is_holder, answer.is_contested, answer.held_ms);
  io.text(answer.other, kWhereMaxBytes);
  group_news_fields(io, answer.groups);
};

std::string encode_presence_answer(const PresenceAnswer& answer) {
  return wire::encode(kPresenceAnswerFields, answer);
}

Result<PresenceAnswer> decode_presence_answer(ByteSpan bytes) {
  return wire::decode<PresenceAnswer>(kPresenceAnswerFields, bytes, "malformed presence response");
}

}  // namespace predastore::cluster
