#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "env/environment.h"
#include "env/sync.h"
#include "env/task.h"
#include "meta/meta_service.h"

namespace predastore::repair {

struct ObjectName {
  std::string bucket;
  std::string key;
  std::string version_id{};  // empty if the bucket was never versioned
  RetainedId retained_id{};
  friend bool operator==(const ObjectName&, const ObjectName&) = default;
};

// Names a few damaged objects in a report that cannot wait for a complete scan (meta/owners.h).
// Each search ends at its deadline, and the next one resumes there. Used on one loop.
class ObjectNames {
 public:
  ObjectNames(Environment env, meta::MetaService& meta) : env_(env), meta_(meta) {}

  // Those that were found before `until`. What is of no object (of an upload, or deleted) is not
  // among them.
  Task<std::map<ObjectId, ObjectName>> find(std::set<ObjectId> ids, Instant until);

 private:
  Task<std::optional<ObjectName>> confirm(ObjectId id, Instant until);

  Environment env_;
  meta::MetaService& meta_;
  std::map<ObjectId, ObjectName> known_;  // of the last searches
  std::string cursor_;
};

}  // namespace predastore::repair
