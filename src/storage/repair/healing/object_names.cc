#include "repair/healing/object_names.h"

#include <algorithm>
#include <utility>

#include "meta/owners.h"

namespace predastore::repair {

Task<std::map<ObjectId, ObjectName>> ObjectNames::find(std::set<ObjectId> ids, Instant until) {
  std::map<ObjectId, ObjectName> found;
  meta::OwnerQuery query;
  for (const ObjectId& id : ids) {
    const std::optional<ObjectName> name = co_await confirm(id, until);
    if (name) found.emplace(id, *name);
    if (!name) query.ids.insert(id);
  }
  query.cursor = cursor_;
  bool is_from_start = query.cursor.empty();
  while (!query.ids.empty() && env_.clock.now() < until) {
    const auto page = co_await meta::fetch_owners(&meta_, query, until);
    if (!page) break;
    for (const meta::ChunkOwner& owner : page->owners) {
      for (const ObjectId& id : owner.ids) {
        query.ids.erase(id);
        if (owner.upload_id.empty())
          found[id] = {owner.bucket, owner.key, owner.version_id, owner.retained_id};
      }
    }
    cursor_ = query.cursor = page->cursor;
    if (query.cursor.empty() && std::exchange(is_from_start, true)) break;
  }
  std::erase_if(known_, [&ids](const auto& each) { return !ids.contains(each.first); });
  for (const auto& [id, name] : found) known_[id] = name;
  co_return found;
}

// An object may have been renamed or replaced since it was found.
Task<std::optional<ObjectName>> ObjectNames::confirm(ObjectId id, Instant until) {
  if (!known_.contains(id)) co_return std::nullopt;
  const ObjectName name = known_.at(id);
  const auto object =
      co_await meta_.get_listed(name.bucket, name.key, name.version_id, name.retained_id, 0, until);
  if (object && std::ranges::count(object->record.parts, id, &ObjectPart::object_id) > 0)
    co_return name;
  co_return std::nullopt;
}

}  // namespace predastore::repair
