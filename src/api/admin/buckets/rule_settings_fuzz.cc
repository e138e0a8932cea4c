#include "admin/buckets/rule_settings.h"
#include "base/assert.h"

// The settings that describe an accepted rule create a rule with the same description.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  using namespace predastore::admin;
  const std::string text{reinterpret_cast<const char*>(data), size};
  if (const auto retention = parse_default_retention(text))
    PREDA_ASSERT(parse_default_retention(default_retention_text(*retention)).value() == *retention);

  const auto check = [](auto rules, const auto& settings) {
    if (!edit_rule(add_rule(rules, "a"), settings) || !validate_rules(rules)) return;
    const auto described = rule_settings(rules.rules[0]);
    PREDA_ASSERT(edit_rule(add_rule(rules, "b"), described).has_value());
    PREDA_ASSERT(encode_json(rule_settings(rules.rules[1])) == encode_json(described));
  };
  const std::vector<std::string> transitions{"STANDARD_IA:" + text};
  const std::vector<std::string> tags{text};
  const std::vector<api::LifecycleRule> cases{{.prefix = text, .expire_days = 1},
                                              {.tags = tags, .expire_days = 1},
                                              {.transitions = transitions},
                                              {.expire_date = text},
                                              {.noncurrent_transitions = transitions}};
  for (const api::LifecycleRule& each : cases) check(lifecycle::Configuration{}, each);
  check(replication::Configuration{}, api::ReplicationRule{.target = text});
  check(replication::Configuration{}, api::ReplicationRule{.target = "a", .tags = tags});
  return 0;
}
