#include "lifecycle/rules.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "base/json/codec.h"

namespace predastore::lifecycle {

BOOST_DESCRIBE_STRUCT(Filter, (),
                      (prefix, tags, size_greater_than, size_less_than, is_conjunction, is_legacy))
BOOST_DESCRIBE_STRUCT(Step, (), (days, date_ms, newer_versions, storage_class))
BOOST_DESCRIBE_STRUCT(Rule, (),
                      (id, is_enabled, filter, expiration, expires_delete_markers, transitions,
                       noncurrent_expiration, noncurrent_transitions, abort_upload_days))
BOOST_DESCRIBE_STRUCT(Configuration, (), (rules, minimum_size_mode))

int transition_rank(std::string_view storage_class) {
  static constexpr auto kTargets =
      std::to_array<std::string_view>({"STANDARD_IA", "INTELLIGENT_TIERING", "ONEZONE_IA",
                                       "GLACIER_IR", "GLACIER", "DEEP_ARCHIVE"});
  const auto found = std::ranges::find(kTargets, storage_class);
  return found == kTargets.end() ? 0 : static_cast<int>(found - kTargets.begin()) + 1;
}

std::string encode(const Configuration& configuration) { return encode_json(configuration); }

// Strict, because a filter that is not understood would make its rule match too much.
Result<Configuration> decode(std::string_view document) {
  Configuration configuration;
  const Result<void> decoded = decode_json(document, configuration, {.is_strict = true});
  if (!decoded)
    return make_error(ErrorCode::Corruption,
                      "cannot decode the stored lifecycle rules: " + decoded.error().detail);
  return configuration;
}

std::vector<std::string> covering_prefixes(const Configuration& configuration) {
  std::vector<std::string_view> sorted;
  for (const Rule& rule : configuration.rules) {
    if (rule.is_enabled) sorted.push_back(rule.filter.key_prefix());
  }
  std::ranges::sort(sorted);
  // Shorter prefixes cover more, so halve their length until few enough remain.
  for (std::size_t length = 1024;; length /= 2) {
    std::vector<std::string> prefixes;
    for (const std::string_view prefix : sorted) {
      if (prefixes.empty() || !prefix.starts_with(prefixes.back()))
        prefixes.emplace_back(prefix.substr(0, length));
    }
    if (prefixes.size() <= meta::kLifecyclePrefixesMax) return prefixes;
  }
}

std::uint32_t first_action_days(const Configuration& configuration) {
  std::uint32_t first = std::numeric_limits<std::int32_t>::max();
  // A date may have passed, and a new version may be the last one that an old version waits for.
  const auto include = [&first](const Step& step) {
    first = std::min(first, step.newer_versions ? 0 : step.days.value_or(0));
  };
  for (const Rule& rule : configuration.rules) {
    if (!rule.is_enabled) continue;
    if (rule.expiration) include(*rule.expiration);
    if (rule.noncurrent_expiration) include(*rule.noncurrent_expiration);
    std::ranges::for_each(rule.transitions, include);
    std::ranges::for_each(rule.noncurrent_transitions, include);
    first = std::min(first, rule.abort_upload_days.value_or(first));
  }
  return first;
}

meta::LifecycleRulesChange rules_change(std::string bucket, const Configuration& configuration) {
  return {std::move(bucket), encode(configuration), first_action_days(configuration),
          covering_prefixes(configuration)};
}

}  // namespace predastore::lifecycle
