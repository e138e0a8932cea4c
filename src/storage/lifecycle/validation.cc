#include "lifecycle/validation.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "model/limits.h"

namespace predastore::lifecycle {
namespace {

using Found = std::optional<Violation>;

constexpr std::size_t kIdMaxBytes = 255;
constexpr std::uint64_t kFilterSizeMaxBytes = 1'099'511'627'776'000;

Violation malformed(std::string message) {
  return {Violation::Kind::malformed, std::move(message)};
}
Violation bad_request(std::string message) {
  return {Violation::Kind::invalid_request, std::move(message)};
}
Violation bad_argument(std::string message, std::string_view name, std::string value) {
  return {Violation::Kind::invalid_argument, std::move(message), std::string{name},
          std::move(value)};
}

// The element names of the actions on current or on noncurrent versions.
struct StepNames {
  std::string_view days;
  std::string_view expiration;
  std::string_view transition;
};
constexpr StepNames kCurrentNames{"Days", "Expiration", "Transition"};
constexpr StepNames kNoncurrentNames{"NoncurrentDays", "NoncurrentVersionExpiration",
                                     "NoncurrentVersionTransition"};

Found check_filter(const Filter& filter) {
  if (filter.key_prefix().size() > kKeyMaxBytes)
    return bad_request("The maximum size of a prefix is 1024");
  std::set<std::string_view> keys;
  for (const std::string_view tag : filter.tags) {
    if (!keys.insert(tag.substr(0, tag.find('='))).second)
      return bad_request("Duplicate Tag Keys are not allowed.");
  }
  if (filter.size_greater_than > kFilterSizeMaxBytes)
    return bad_request("'ObjectSizeGreaterThan' should be between 0 and 1099511627776000.");
  if (filter.size_less_than == 0U || filter.size_less_than > kFilterSizeMaxBytes)
    return bad_request("'ObjectSizeLessThan' should be between 1 and 1099511627776000.");
  if (filter.size_less_than && filter.size_greater_than >= filter.size_less_than)
    return bad_request(
        "'ObjectSizeLessThan' has to be a value greater than "
        "'ObjectSizeGreaterThan'.");
  return {};
}

Found check_step(const Step& step, const Filter& filter, std::string_view action) {
  if (step.days.has_value() == step.date_ms.has_value())
    return malformed(fmt::format("{} must specify either a number of days or a date", action));
  if (step.date_ms && *step.date_ms % meta::kDayMs != 0)
    return bad_argument("'Date' must be at midnight GMT", "Date", {});
  if (!step.newer_versions) return {};
  if (filter.is_legacy)
    return bad_request("NewerNoncurrentVersions element can only be used in Lifecycle V2.");
  if (*step.newer_versions == 0 || *step.newer_versions > meta::kNewerVersionsMax)
    return bad_argument(
        fmt::format("'NewerNoncurrentVersions' for {} action must be between 1 and 100", action),
        "NewerNoncurrentVersions", std::to_string(*step.newer_versions));
  return {};
}

// `later` must follow `earlier`, and both must be given in the same unit.
Found check_order(const Step& earlier, const Step& later, const StepNames& names) {
  if (earlier.days.has_value() != later.days.has_value())
    return bad_request(
        "Found mixed 'Date' and 'Days' based Expiration and Transition actions in "
        "lifecycle rule");
  if (earlier.days ? earlier.days < later.days : earlier.date_ms < later.date_ms) return {};
  const std::string_view unit = earlier.days ? names.days : "Date";
  const std::string action =
      later.storage_class.empty()
          ? fmt::format("{} action", names.expiration)
          : fmt::format("{} action for StorageClass '{}'", names.transition, later.storage_class);
  return bad_argument(
      fmt::format("'{0}' in the {1} must be greater than '{0}' in the {2} action for StorageClass "
                  "'{3}'",
                  unit, action, names.transition, earlier.storage_class),
      unit, later.days ? std::to_string(*later.days) : std::string{});
}

Found check_steps(const std::optional<Step>& expiration, const std::vector<Step>& transitions,
                  const Filter& filter, const StepNames& names) {
  if (expiration) {
    if (Found found = check_step(*expiration, filter, names.expiration)) return found;
    if (expiration->days == 0U)
      return bad_argument(fmt::format("'{}' for {} action must be a positive integer", names.days,
                                      names.expiration),
                          names.days, "0");
  }
  std::set<std::string_view> classes;
  for (const Step& step : transitions) {
    if (Found found = check_step(step, filter, names.transition)) return found;
    if (transition_rank(step.storage_class) == 0)
      return malformed("The StorageClass is not a valid target of a transition");
    if (!classes.insert(step.storage_class).second)
      return bad_request(
          fmt::format("'StorageClass' must be different for '{}' actions in same "
                      "'Rule'",
                      names.transition));
  }
  for (const Step& step : transitions) {
    for (const Step& colder : transitions) {
      if (transition_rank(colder.storage_class) <= transition_rank(step.storage_class)) continue;
      if (Found found = check_order(step, colder, names)) return found;
    }
    if (!expiration) continue;
    if (Found found = check_order(step, *expiration, names)) return found;
  }
  return {};
}

// Delete markers and uploads have neither tags nor a size.
Found check_prefix_only(const Filter& filter, std::string_view action) {
  if (!filter.tags.empty())
    return bad_request(fmt::format("{} cannot be specified with Tags.", action));
  if (filter.has_size())
    return bad_request(fmt::format("{} cannot be specified with Object Size.", action));
  return {};
}

constexpr auto kActionNames = std::to_array<std::string_view>(
    {"Expiration", "Transition", "NoncurrentVersionExpiration", "NoncurrentVersionTransition",
     "AbortIncompleteMultipartUpload"});

std::array<bool, kActionNames.size()> actions_in(const Rule& rule) {
  return {rule.expiration.has_value() || rule.expires_delete_markers.has_value(),
          !rule.transitions.empty(), rule.noncurrent_expiration.has_value(),
          !rule.noncurrent_transitions.empty(), rule.abort_upload_days.has_value()};
}

Found check_rule(const Rule& rule) {
  if (rule.id.size() > kIdMaxBytes)
    return bad_argument("ID length should not exceed allowed limit of 255", "ID", rule.id);
  if (Found found = check_filter(rule.filter)) return found;
  if (std::ranges::count(actions_in(rule), true) == 0)
    return bad_request("At least one action needs to be specified in a rule");
  if (rule.expiration && rule.expires_delete_markers.has_value())
    return malformed("ExpiredObjectDeleteMarker cannot be specified with Days or Date");
  if (rule.expires_delete_markers == true) {
    if (Found found = check_prefix_only(rule.filter, "ExpiredObjectDeleteMarker")) return found;
  }
  if (rule.abort_upload_days == 0U)
    return bad_argument(
        "'DaysAfterInitiation' for AbortIncompleteMultipartUpload action must be "
        "a positive integer",
        "DaysAfterInitiation", "0");
  if (rule.abort_upload_days) {
    if (Found found = check_prefix_only(rule.filter, "AbortIncompleteMultipartUpload"))
      return found;
  }
  if (Found found = check_steps(rule.expiration, rule.transitions, rule.filter, kCurrentNames))
    return found;
  return check_steps(rule.noncurrent_expiration, rule.noncurrent_transitions, rule.filter,
                     kNoncurrentNames);
}

// The first version of the API allowed one action of each type for a key. If any two prefixes
// overlap, so do two neighbours in sorted order.
Found check_legacy_overlap(const std::vector<Rule>& rules) {
  for (std::size_t action = 0; action < kActionNames.size(); ++action) {
    std::vector<std::string_view> prefixes;
    for (const Rule& rule : rules) {
      if (actions_in(rule)[action]) prefixes.push_back(rule.filter.key_prefix());
    }
    std::ranges::sort(prefixes);
    for (std::size_t i = 1; i < prefixes.size(); ++i) {
      if (!prefixes[i].starts_with(prefixes[i - 1])) continue;
      return bad_request(
          fmt::format("Found overlapping prefixes '{}' and '{}' for same action type '{}'",
                      prefixes[i - 1], prefixes[i], kActionNames[action]));
    }
  }
  return {};
}

Found check_supported(const std::vector<Step>& transitions) {
  for (const Step& step : transitions) {
    if (transition_rank(step.storage_class) < transition_rank("GLACIER")) continue;
    return Violation{Violation::Kind::unsupported,
                     fmt::format("Transitions to the archive class {} are not implemented. Use "
                                 "STANDARD_IA, INTELLIGENT_TIERING, ONEZONE_IA or GLACIER_IR.",
                                 step.storage_class)};
  }
  return {};
}

}  // namespace

std::optional<Violation> find_violation(const Configuration& configuration) {
  const std::vector<Rule>& rules = configuration.rules;
  if (rules.empty() || rules.size() > kRulesMax)
    return malformed("A lifecycle configuration must have between 1 and 1000 rules");
  std::set<std::string_view> ids;
  for (const Rule& rule : rules) {
    if (Found found = check_rule(rule)) return found;
    if (!ids.insert(rule.id).second)
      return bad_argument("Rule ID must be unique. Found same ID for more than one rule", "ID",
                          rule.id);
    if (rule.filter.is_legacy != rules.front().filter.is_legacy)
      return bad_request(
          "Base level prefix cannot be used in Lifecycle V2, prefixes are only "
          "supported in the Filter.");
  }
  if (rules.front().filter.is_legacy) {
    if (Found found = check_legacy_overlap(rules)) return found;
  }
  for (const Rule& rule : rules) {
    if (Found found = check_supported(rule.transitions)) return found;
    if (Found found = check_supported(rule.noncurrent_transitions)) return found;
  }
  return {};
}

}  // namespace predastore::lifecycle
