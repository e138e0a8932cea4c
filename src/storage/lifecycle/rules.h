#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "meta/lifecycle.h"

// A bucket's lifecycle configuration. It keeps the form in which the client wrote it, because
// tools such as Terraform read it back and compare. Member names are stored.
namespace predastore::lifecycle {

inline constexpr std::size_t kRulesMax = 1000;

struct Filter {
  std::optional<std::string> prefix{};
  std::vector<std::string> tags{};  // each "key=value", encoded as in the records of objects
  std::optional<std::uint64_t> size_greater_than{};
  std::optional<std::uint64_t> size_less_than{};
  bool is_conjunction = false;  // written inside <And>
  bool is_legacy = false;       // written as <Prefix> directly in the rule

  std::string_view key_prefix() const { return prefix ? std::string_view{*prefix} : ""; }
  bool has_size() const { return size_greater_than || size_less_than; }
  friend bool operator==(const Filter&, const Filter&) = default;
};

// An expiration or a transition. Either `days` or `date_ms` is set.
struct Step {
  std::optional<std::uint32_t> days{};
  std::optional<std::int64_t> date_ms{};          // only for current versions
  std::optional<std::uint32_t> newer_versions{};  // only for noncurrent versions
  std::string storage_class{};                    // only for transitions
  friend bool operator==(const Step&, const Step&) = default;
};

struct Rule {
  std::string id{};
  bool is_enabled = true;
  Filter filter{};
  std::optional<Step> expiration{};
  std::optional<bool> expires_delete_markers{};
  std::vector<Step> transitions{};
  std::optional<Step> noncurrent_expiration{};
  std::vector<Step> noncurrent_transitions{};
  std::optional<std::uint32_t> abort_upload_days{};
  friend bool operator==(const Rule&, const Rule&) = default;
};

struct Configuration {
  std::vector<Rule> rules{};
  // The header x-amz-transition-default-minimum-object-size. Its values differ only for archive
  // classes, so it is only returned.
  std::string minimum_size_mode{};
  friend bool operator==(const Configuration&, const Configuration&) = default;
};

// Versions move only to a class of a higher rank. 0: the class is not a target of transitions.
int transition_rank(std::string_view storage_class);

// The stored form. decode() fails with Corruption.
std::string encode(const Configuration& configuration);
Result<Configuration> decode(std::string_view document);

// Prefixes that cover every key on which an enabled rule can act, as the metadata needs them.
std::vector<std::string> covering_prefixes(const Configuration& configuration);
// No enabled rule acts on a key sooner than this after, and because of, a new object or upload.
std::uint32_t first_action_days(const Configuration& configuration);
meta::LifecycleRulesChange rules_change(std::string bucket, const Configuration& configuration);

}  // namespace predastore::lifecycle
