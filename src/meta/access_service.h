#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "env/clock.h"
#include "env/task.h"

namespace predastore::meta {

struct AccessRow {
  std::string name;
  std::optional<std::string> value;  // an encoded pb::AccessRecord; nullopt: deleted
};

struct AccessPage {
  std::uint64_t generation = 0;  // increases with every change
  std::vector<AccessRow> rows{};
  bool is_truncated = false;
};

// The records of access control; see access_records.h. Only from feature::kAccessControl. Errors as
// of MetaService. Used on one loop.
class AccessService {
 public:
  virtual ~AccessService() = default;

  // Conflict unless `generation` is current. NoSpace above the size limit of all records.
  virtual Task<Result<void>> change_access(std::uint64_t generation, std::vector<AccessRow> rows,
                                           Instant deadline) = 0;
  // The records whose names follow `after`.
  virtual Task<Result<AccessPage>> list_access(std::string after, Instant deadline) = 0;
  // The records that changed after the generation `since`. If the page is truncated, the changes
  // are too old or too large, and the caller must list all records.
  virtual Task<Result<AccessPage>> access_changes(std::uint64_t since, Instant deadline) = 0;
};

}  // namespace predastore::meta
