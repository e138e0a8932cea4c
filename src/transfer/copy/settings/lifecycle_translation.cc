// Lifecycle rules. What cannot be kept is left out, or replaced by something that deletes less or
// later. The result passes the parser of PutBucketLifecycleConfiguration.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>
#include <vector>

#include "copy/settings/translation.h"
#include "lifecycle/lifecycle_xml.h"

namespace predastore::copy {
namespace {

constexpr auto kLifecycleActionNames = std::to_array<std::string_view>(
    {"Expiration", "Transition", "NoncurrentVersionExpiration", "NoncurrentVersionTransition",
     "AbortIncompleteMultipartUpload", "DelMarkerExpiration", "AllVersionsExpiration"});

s3::S3Result<lifecycle::Configuration> parse_rule_elements(std::vector<s3::Element> rules) {
  return s3::parse_lifecycle(s3::to_xml({"LifecycleConfiguration", {}, std::move(rules)}));
}

void erase_xml_children(s3::Element& parent, std::string_view name) {
  std::erase_if(parent.children, [name](const s3::Element& each) { return each.name == name; });
}

// 0 if it is absent or invalid.
std::uint64_t xml_child_number(const s3::Element& parent, std::string_view name) {
  const std::string_view text = parent.text_of(name);
  std::uint64_t number = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  return parsed.ec == std::errc{} ? number : 0;
}

// Appends the conditions in a rule's Prefix or Filter. Anything unexpected is appended as it is,
// so that the parser rejects the rule: to ignore a condition would select more objects.
void collect_rule_conditions(const s3::Element& element, std::vector<s3::Element>& conditions) {
  const bool has_text = element.text.find_first_not_of(" \t\r\n") != std::string::npos;
  if ((element.name == "Filter" || element.name == "And") && !has_text) {
    for (const s3::Element& child : element.children) collect_rule_conditions(child, conditions);
    return;
  }
  if (element.name == "Prefix" && element.text.empty() && element.children.empty()) return;
  s3::Element& condition = conditions.emplace_back(element);
  // MinIO omits an empty value.
  if (condition.name == "Tag" && condition.find("Value") == nullptr)
    condition.children.push_back({"Value", {}, {}});
}

// MinIO accepts a rule with both a Prefix and a Filter, or with neither.
s3::Element merged_rule_filter(const s3::Element& rule) {
  std::vector<s3::Element> conditions;
  for (const s3::Element& child : rule.children) {
    if (child.name == "Prefix" || child.name == "Filter")
      collect_rule_conditions(child, conditions);
  }
  if (conditions.size() <= 1) return {"Filter", {}, std::move(conditions)};
  return {"Filter", {}, {s3::Element{"And", {}, std::move(conditions)}}};
}

class LifecycleTranslator {
 public:
  explicit LifecycleTranslator(SettingsTranslation& translation) : translation_(translation) {}

  std::vector<s3::Element> translate(const s3::Element& root) {
    std::vector<s3::Element> rules;
    std::size_t number = 0;
    for (const s3::Element& rule : root.children) {
      if (rule.name != "Rule") continue;
      ++number;
      const std::string_view id = rule.text_of("ID");
      rule_name_ = id.empty() ? fmt::format("rule {}", number) : fmt::format("rule {:?}", id);
      if (auto kept = translate_rule(rule)) rules.push_back(*std::move(kept));
    }
    return rules;
  }

 private:
  // What a rule with NewerNoncurrentVersions keeps.
  struct VersionLimit {
    std::string prefix;
    std::uint64_t versions = 0;
    std::uint64_t days = 0;
  };

  std::optional<s3::Element> translate_rule(const s3::Element& source) {
    s3::Element rule{"Rule", {}, {merged_rule_filter(source)}};
    std::vector<s3::Element> actions;
    for (const s3::Element& child : source.children) {
      if (child.name == "ID" || child.name == "Status") {
        rule.children.push_back(child);
      } else if (std::ranges::count(kLifecycleActionNames, child.name) > 0) {
        if (!child.children.empty()) actions.push_back(child);
      } else if (child.name != "Prefix" && child.name != "Filter") {
        lose(fmt::format("not imported, because the element {:?} is unknown", child.name));
        return std::nullopt;
      }
    }
    // Deletion comes first, so that a transition cannot invalidate it.
    std::ranges::stable_partition(
        actions, [](const s3::Element& each) { return !each.name.ends_with("Transition"); });
    const std::size_t size_without_actions = rule.children.size();
    for (s3::Element& action : actions) {
      if (translation_.is_minio && !adapt_minio_action(rule, action)) continue;
      rule.children.push_back(std::move(action));
      const auto parsed = parse_rule_elements({rule});
      if (parsed) continue;
      lose(fmt::format("{} is not imported: {}", rule.children.back().name, parsed.error().text()));
      rule.children.pop_back();
    }
    if (rule.children.size() == size_without_actions) return std::nullopt;
    return rule;
  }

  // False if the action is left out.
  bool adapt_minio_action(const s3::Element& rule, s3::Element& action) {
    if (action.name.ends_with("Transition")) {
      lose(fmt::format("{} to tier {:?} is not imported, because remote tiers are not supported",
                       action.name, action.text_of("StorageClass")));
      return false;
    }
    if (action.name == "NoncurrentVersionExpiration") return adapt_version_limit(rule, action);
    if (action.name != "Expiration") return true;
    if (action.text_of("ExpiredObjectAllVersions") == "true")
      lose(
          "ExpiredObjectAllVersions is not supported, so the rule expires only the current "
          "version. Add a NoncurrentVersionExpiration");
    erase_xml_children(action, "ExpiredObjectAllVersions");
    if (action.children.size() > 1 && action.text_of("ExpiredObjectDeleteMarker") == "false")
      erase_xml_children(action, "ExpiredObjectDeleteMarker");
    return !action.children.empty();
  }

  bool adapt_version_limit(const s3::Element& rule, s3::Element& action) {
    const s3::Element& filter = rule.children.front();
    const s3::Element* conjunction = filter.find("And");
    const s3::Element& conditions = conjunction != nullptr ? *conjunction : filter;
    const VersionLimit limit{std::string{conditions.text_of("Prefix")},
                             xml_child_number(action, "NewerNoncurrentVersions"),
                             xml_child_number(action, "NoncurrentDays")};
    if (limit.versions == 0) return true;
    if (rule.text_of("Status") == "Enabled") {
      // MinIO applies only the first limit that matches a key. Here, all of them apply.
      const bool is_overridden = std::ranges::any_of(limits_, [&](const VersionLimit& first) {
        return (first.prefix.starts_with(limit.prefix) || limit.prefix.starts_with(first.prefix)) &&
               (first.versions > limit.versions || first.days > limit.days);
      });
      limits_.push_back(limit);
      if (is_overridden) {
        lose(
            "NoncurrentVersionExpiration is not imported, because it would delete versions that "
            "an earlier rule keeps at the source");
        return false;
      }
    }
    if (conditions.find("Tag") != nullptr || conditions.find("ObjectSizeGreaterThan") != nullptr) {
      lose(
          "NoncurrentVersionExpiration is not imported, because MinIO releases before April 2025 "
          "ignore a version limit with a tag or a minimum size");
      return false;
    }
    if (limit.days == 0) {
      erase_xml_children(action, "NoncurrentDays");
      action.children.push_back({"NoncurrentDays", "1", {}});
      translation_.note(meta::kLifecycleDocument,
                        rule_name_ + ": excess versions expire after one day, not immediately");
    }
    return true;
  }

  void lose(std::string_view detail) {
    translation_.lose(meta::kLifecycleDocument, fmt::format("{}: {}", rule_name_, detail));
  }

  SettingsTranslation& translation_;
  std::string rule_name_;
  std::vector<VersionLimit> limits_;
};

// A configuration without rules if none remains.
s3::S3Result<lifecycle::Configuration> translate_lifecycle_document(
    SettingsTranslation& translation, const std::string& document) {
  if (document.size() > s3::kLifecycleXmlMaxBytes) return s3::S3Code::MaxMessageLengthExceeded;
  // Tools such as Terraform compare the form of the rules, so it is kept where possible.
  auto unchanged = s3::parse_lifecycle(document);
  if (unchanged && !translation.is_minio) return unchanged;
  const std::optional<s3::Element> root = parse_xml_tree(document);
  if (!root || root->name != "LifecycleConfiguration" ||
      root->children.size() > 2 * lifecycle::kRulesMax)
    return s3::malformed_xml("expected a LifecycleConfiguration with at most 1000 rules");
  const std::size_t note_count = translation.result.notes.size();
  std::vector<s3::Element> rules = LifecycleTranslator{translation}.translate(*root);
  if (unchanged && translation.result.notes.size() == note_count) return unchanged;
  if (rules.empty()) return lifecycle::Configuration{};
  return parse_rule_elements(std::move(rules));
}

}  // namespace

void translate_lifecycle(SettingsTranslation& translation) {
  const std::string* response = translation.response(meta::kLifecycleDocument);
  if (response == nullptr) return;
  auto configuration = translate_lifecycle_document(translation, *response);
  if (!configuration) {
    translation.lose(meta::kLifecycleDocument,
                     fmt::format("not imported: {}", configuration.error().text()));
    return;
  }
  if (configuration->rules.empty()) return;
  configuration->minimum_size_mode = s3::kDefaultMinimumSize;
  std::string stored = lifecycle::encode(*configuration);
  if (stored.size() > meta::kLifecycleDocumentMaxBytes) {
    translation.lose(meta::kLifecycleDocument, "not imported: the rules are too large");
    return;
  }
  translation.result.documents[meta::kLifecycleDocument] = std::move(stored);
  translation.note(meta::kLifecycleDocument, "takes effect when the import finishes");
}

}  // namespace predastore::copy
