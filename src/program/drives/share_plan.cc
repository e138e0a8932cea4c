#include "drives/share_plan.h"

#include <algorithm>
#include <map>
#include <set>

#include "crypto/sealed.h"

namespace predastore::drives {
namespace {

using crypto::KeyBundle;
using crypto::KeyShare;
using crypto::Sharing;

const KeyShare* find_share(const KeyBundle& bundle, const std::string& id) {
  const auto found = std::ranges::find(bundle.shares, id, &KeyShare::key_id);
  return found == bundle.shares.end() ? nullptr : &*found;
}

void put_share(KeyBundle& bundle, KeyShare share, const crypto::Secret& key) {
  share.value = crypto::share_of(key, share.index);
  std::erase_if(bundle.shares, [&](const KeyShare& old) { return old.key_id == share.key_id; });
  bundle.shares.push_back(std::move(share));
}

std::uint8_t count_slots(const std::vector<ShareHolder>& holders) {
  return static_cast<std::uint8_t>(std::ranges::max_element(holders, {}, &ShareHolder::slot)->slot +
                                   1);
}

bool meets_goal(const std::vector<ShareHolder>& holders, const ShareGoal& goal,
                const KeyShare& active, const crypto::BundleKeys& keys) {
  const auto is_known = [&](const KeyShare& share) { return keys.find(share.key_id).has_value(); };
  std::map<std::size_t, std::uint8_t> by_slot;
  std::set<std::uint8_t> indexes;
  for (const auto& [directory, slot, bundle] : holders) {
    const KeyShare* const share = find_share(bundle, active.key_id);
    if (share == nullptr || share->sharing != goal.sharing ||
        share->index_max != active.index_max ||
        std::ranges::count_if(bundle.shares, is_known) > 1 ||
        by_slot.emplace(slot, share->index).first->second != share->index)
      return false;
    indexes.insert(share->index);
  }
  if (goal.sharing == Sharing::peers)
    return active.key_id == crypto::bundle_key_id(goal.key) && indexes == std::set{goal.peer_index};
  // A share that was issued and is not here has left with its drive.
  return goal.sharing == Sharing::none ||
         (indexes.size() == by_slot.size() && indexes.size() == active.index_max);
}

// An absent drive may return as one of the last two, so its share must match all others.
Result<ShareSteps> extend_shares(const std::vector<ShareHolder>& holders, KeyShare active,
                                 const crypto::Secret& key) {
  std::map<std::size_t, std::uint8_t> by_slot;
  std::set<std::uint8_t> taken;
  for (const ShareHolder& holder : holders) {
    const KeyShare* const share = find_share(holder.bundle, active.key_id);
    if (share == nullptr) continue;
    active.index_max = std::max(active.index_max, share->index_max);
    if (taken.insert(share->index).second) by_slot.emplace(holder.slot, share->index);
  }
  for (const ShareHolder& holder : holders) {
    if (active.sharing != Sharing::drives || by_slot.contains(holder.slot)) continue;
    if (active.index_max >= crypto::kShareIndexMax)
      return make_error(ErrorCode::NoSpace, "too many key shares. Replace the failed drives");
    by_slot[holder.slot] = ++active.index_max;
  }
  ShareSteps steps(1);
  for (const ShareHolder& holder : holders) {
    KeyBundle& bundle = steps[0].emplace_back(holder.bundle);
    if (active.sharing == Sharing::drives) active.index = by_slot.at(holder.slot);
    put_share(bundle, active, key);
    bundle.active_id = active.key_id;
  }
  return steps;
}

// Includes only keys of these holders: `keys` may also have that of the next cluster secret.
Result<KeyShare> next_generation(const std::vector<ShareHolder>& holders, const crypto::Secret& key,
                                 const crypto::BundleKeys& keys) {
  KeyShare next{.key_id = crypto::bundle_key_id(key), .generation = 1};
  std::set<std::string> earlier;
  for (const ShareHolder& holder : holders) {
    for (const KeyShare& share : holder.bundle.shares) {
      next.generation = std::max(next.generation, share.generation + 1);
      const auto known = keys.find(share.key_id);
      if (!known) continue;
      earlier.emplace(known->reveal());
      PREDA_TRY(const std::string more, crypto::unseal(known->reveal(), share.earlier_keys));
      for (const crypto::Secret& each : crypto::split_keys(more)) earlier.emplace(each.reveal());
    }
  }
  std::string concatenated;
  for (const std::string& each : earlier) concatenated += each;
  PREDA_TRY(next.earlier_keys, crypto::seal(key.reveal(), concatenated));
  return next;
}

}  // namespace

std::optional<KeyShare> active_share(const std::vector<ShareHolder>& holders,
                                     const crypto::BundleKeys& keys) {
  std::optional<KeyShare> newest;
  for (const ShareHolder& holder : holders) {
    const KeyShare* const share = find_share(holder.bundle, holder.bundle.active_id);
    if (share == nullptr || !keys.find(share->key_id)) continue;
    if (!newest || share->generation > newest->generation) newest = *share;
  }
  return newest;
}

// Order of writes: every holder adds its new share, and then every holder drops its old shares. Any
// two holders therefore have a generation in common, whose key opens all earlier keys.
Result<ShareSteps> plan_shares(const std::vector<ShareHolder>& holders, const ShareGoal& goal,
                               const crypto::BundleKeys& keys) {
  const std::optional<KeyShare> active = active_share(holders, keys);
  ShareSteps current;
  if (active) {
    auto extended =
        extend_shares(holders, *active, keys.find(active->key_id).value_or(crypto::Secret{}));
    if (!goal.sharing || meets_goal(holders, goal, *active, keys)) return extended;
    // A new drive must combine with one that cannot store its new share, such as a full one.
    if (extended && active->sharing == Sharing::drives) current = *std::move(extended);
  }
  const Sharing sharing = goal.sharing.value_or(Sharing::none);
  if (holders.empty() || (!active && sharing == Sharing::none)) return ShareSteps{};

  PREDA_TRY(KeyShare share, next_generation(holders, goal.key, keys));
  share.sharing = sharing;
  if (sharing == Sharing::peers) share.index = goal.peer_index;
  if (sharing == Sharing::drives) share.index_max = count_slots(holders);
  ShareSteps steps(2);
  for (std::size_t i = 0; i < holders.size(); ++i) {
    if (sharing == Sharing::drives) share.index = static_cast<std::uint8_t>(holders[i].slot + 1);
    KeyBundle bundle = current.empty() ? holders[i].bundle : current[0][i];
    put_share(bundle, share, goal.key);
    steps[0].push_back(bundle);
    std::erase_if(bundle.shares, [&](const KeyShare& old) {
      return old.key_id != share.key_id && keys.find(old.key_id);
    });
    bundle.active_id = share.key_id;
    steps[1].push_back(std::move(bundle));
  }
  return steps;
}

}  // namespace predastore::drives
