#pragma once

#include <cstdint>
#include <string>

#include "env/environment.h"
#include "lifecycle/rules.h"
#include "meta/meta_service.h"

namespace predastore::lifecycle {

struct RuleEffect {
  std::uint64_t matching_objects = 0;
  std::uint64_t matching_bytes = 0;
  std::uint64_t matching_versions = 0;  // noncurrent
  std::uint64_t due_objects = 0;
  std::uint64_t due_versions = 0;
  std::uint64_t due_bytes = 0;
  std::uint64_t due_transitions = 0;
  std::uint64_t due_uploads = 0;
  std::uint64_t keys_examined = 0;
  bool is_estimate = false;
  bool is_lower_bound = false;
};

// Counts what the rule would do now if it were enabled. It reads at least one page of keys, and
// starts no page after `until`. An incomplete count is extrapolated if the rule covers all keys,
// because only then their number is known.
Task<Result<RuleEffect>> preview_rule(Environment env, meta::MetaService* meta, std::string bucket,
                                      Rule rule, Instant until);

}  // namespace predastore::lifecycle
