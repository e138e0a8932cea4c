#include "cluster/identity/presence.h"

#include <algorithm>

#include "base/codec.h"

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

std::string encode_presence(const Presence& presence) {
  Encoder out;
  out.le(presence.incarnation).le(presence.place);
  out.string(std::string_view{presence.where}.substr(0, kWhereMaxBytes));
  if (presence.groups) encode_group_news(out, *presence.groups);
  return std::move(out).take();
}

Result<Presence> decode_presence(ByteSpan bytes) {
  Decoder in{bytes};
  Presence presence;
  presence.incarnation = in.le<std::uint64_t>();
  presence.place = in.le<std::uint64_t>();
  presence.where = in.string();
  presence.groups = decode_group_news(in);
  if (!in.ok() || presence.incarnation == 0 || presence.where.size() > kWhereMaxBytes)
    return make_error(ErrorCode::Corruption, "malformed presence request");
  return presence;
}

std::string encode_presence_answer(const PresenceAnswer& answer) {
  Encoder out;
  out.le(static_cast<std::uint8_t>(answer.is_holder ? 1 : 0));
  out.le(static_cast<std::uint8_t>(answer.is_contested ? 1 : 0)).le(answer.held_ms);
  out.string(answer.other);
  if (answer.groups) encode_group_news(out, *answer.groups);
  return std::move(out).take();
}

Result<PresenceAnswer> decode_presence_answer(ByteSpan bytes) {
  Decoder in{bytes};
  PresenceAnswer answer;
  answer.is_holder = in.le<std::uint8_t>() != 0;
  answer.is_contested = in.le<std::uint8_t>() != 0;
  answer.held_ms = in.le<std::uint64_t>();
  answer.other = in.string();
  answer.groups = decode_group_news(in);
  if (!in.ok() || answer.other.size() > kWhereMaxBytes)
    return make_error(ErrorCode::Corruption, "malformed presence response");
  return answer;
}

}  // namespace predastore::cluster
