#pragma once

#include <optional>
#include <string>
#include <vector>

#include "importer/control/context.h"

namespace predastore::importer {

// A position in the local listing.
struct DeletedCursor {
  std::string key{};
  std::string version_id{};
};

struct DeletedPage {
  std::vector<SourceVersion> versions{};  // can be empty before the last page
  std::optional<DeletedCursor> next{};
};

// The versions of a running import that the source denies now. A failure of the source is Io.
Task<Result<DeletedPage>> list_deleted_versions(ControlContext context, std::string bucket,
                                                DeletedCursor after);

}  // namespace predastore::importer
