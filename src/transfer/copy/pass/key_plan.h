#pragma once

#include <optional>
#include <string>
#include <vector>

#include "copy/orders/order.h"

namespace predastore::copy {

struct LocalVersion {
  SourceVersion version;
  std::string position;  // raw
};

// The tasks that make the local versions of one key equal to the source's, in the same order. Both
// lists are newest first, and have no id twice. The tasks are the removals, oldest first; the
// copies, newest first; and with `checks`, one for each object that is already here.
std::vector<VersionTask> plan_key(const std::vector<SourceVersion>& source,
                                  const std::vector<LocalVersion>& local, bool checks);

// The id of another Predastore is a position, and needs no alias row if it stays one.
std::optional<std::string> position_in_id(const SourceVersion& version);

// The version that `task` deletes here, or null. While versioning is suspended, that includes a
// null version that a delete marker replaces.
const SourceVersion* version_deleted_by(const VersionTask& task,
                                        const std::vector<LocalVersion>& local);

// Whether the key has an object that only delete markers from `time_ms` on hide.
bool is_hidden_since(const std::vector<SourceVersion>& source, std::int64_t time_ms);

}  // namespace predastore::copy
