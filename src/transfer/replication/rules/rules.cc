#include "replication/rules/rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <optional>
#include <utility>

#include "access/rules/validation.h"
#include "base/parse.h"
#include "events/target_checks.h"
#include "meta/replication.h"
#include "model/bucket_name.h"
#include "s3wire/settings/schema.h"
#include "s3wire/xml_writer.h"

namespace predastore::replication {
namespace {

using s3::Element;
using s3::ElementRule;
using s3::S3Code;
using s3::S3Error;
using s3::S3Result;

constexpr std::size_t kRuleIdMaxBytes = 255;
constexpr std::size_t kRulePrefixMaxBytes = 1024;

constexpr auto kSwitch = std::to_array<ElementRule>({{"Status", 1}});
constexpr auto kTag = std::to_array<ElementRule>({{"Key", 1}, {"Value", 1}});
constexpr auto kOr = std::to_array<ElementRule>(
    {{"Prefix", 0, ElementRule::kAny}, {"Tag", 0, ElementRule::kAny, kTag}});
constexpr auto kNot =
    std::to_array<ElementRule>({{"Prefix"}, {"Tag", 0, 1, kTag}, {"Or", 0, 1, kOr}});
constexpr auto kAnd = std::to_array<ElementRule>(
    {{"Prefix"}, {"Tag", 0, ElementRule::kAny, kTag}, {"Not", 0, 1, kNot}});
constexpr auto kFilter = std::to_array<ElementRule>(
    {{"Prefix"}, {"Tag", 0, 1, kTag}, {"And", 0, 1, kAnd}, {"Not", 0, 1, kNot}});
constexpr auto kCriteria = std::to_array<ElementRule>(
    {{"SseKmsEncryptedObjects", 0, 1, kSwitch}, {"ReplicaModifications", 0, 1, kSwitch}});
constexpr auto kMinutes = std::to_array<ElementRule>({{"Minutes"}});
constexpr auto kTime = std::to_array<ElementRule>({{"Status", 1}, {"Time", 0, 1, kMinutes}});
constexpr auto kMetrics =
    std::to_array<ElementRule>({{"Status", 1}, {"EventThreshold", 0, 1, kMinutes}});
constexpr auto kOwner = std::to_array<ElementRule>({{"Owner"}});
constexpr auto kEncryption = std::to_array<ElementRule>({{"ReplicaKmsKeyID"}});
constexpr auto kDestination = std::to_array<ElementRule>({
    {"Bucket", 1},
    {"Account"},
    {"StorageClass"},
    {"AccessControlTranslation", 0, 1, kOwner},
    {"EncryptionConfiguration", 0, 1, kEncryption},
    {"ReplicationTime", 0, 1, kTime},
    {"Metrics", 0, 1, kMetrics},
});
constexpr auto kRule = std::to_array<ElementRule>({
    {"ID"},
    {"Priority"},
    {"Prefix"},
    {"Filter", 0, 1, kFilter},
    {"Status", 1},
    {"SourceSelectionCriteria", 0, 1, kCriteria},
    {"ExistingObjectReplication", 0, 1, kSwitch},
    {"Destination", 1, 1, kDestination},
    {"DeleteMarkerReplication", 0, 1, kSwitch},
    {"DeleteReplication", 0, 1, kSwitch},  // MinIO's
});
constexpr auto kRules =
    std::to_array<ElementRule>({{"Role"}, {"Rule", 1, ElementRule::kAny, kRule}});
constexpr ElementRule kConfiguration{"ReplicationConfiguration", 1, 1, kRules};

S3Error invalid_request(std::string message) {
  return {S3Code::InvalidRequest, std::move(message)};
}

// Text in a Filter would otherwise select all objects.
S3Result<void> check_element_text(const Element& element) {
  if (element.has_stray_text) return s3::malformed_xml(element.name + " must not contain text");
  for (const Element& child : element.children) {
    if (child.name == "Status" && child.text != "Enabled" && child.text != "Disabled")
      return s3::malformed_xml(element.name + "/Status must be Enabled or Disabled");
    PREDA_CHECK(check_element_text(child));
  }
  return {};
}

// Empty if an element is absent.
std::string_view status_of(const Element* parent, std::string_view name) {
  const Element* found = parent == nullptr ? nullptr : parent->find(name);
  return found == nullptr ? std::string_view{} : found->text_of("Status");
}

S3Result<void> refuse_unbuilt_settings(const Element& rule) {
  const auto unbuilt = [](std::string_view name) {
    return S3Error{S3Code::NotImplemented,
                   fmt::format("{} is not supported. Remove it from the replication rule.", name)};
  };
  for (const Element* terms = rule.find("Filter"); terms != nullptr; terms = terms->find("And")) {
    if (terms->find("Not") != nullptr) return unbuilt("The filter Not");
  }
  const Element* destination = rule.find("Destination");
  for (const char* name : {"Account", "AccessControlTranslation"}) {
    if (destination->find(name) != nullptr) return unbuilt(name);
  }
  const std::array switches{std::pair{&rule, "DeleteReplication"},
                            std::pair{rule.find("SourceSelectionCriteria"), "ReplicaModifications"},
                            std::pair{destination, "ReplicationTime"},
                            std::pair{destination, "Metrics"}};
  for (const auto& [parent, name] : switches) {
    if (status_of(parent, name) == "Enabled") return unbuilt(name);
  }
  return {};
}

S3Result<void> read_filter(const Element& filter, Rule& rule) {
  if (filter.children.size() > 1)
    return s3::malformed_xml("Filter must combine its conditions with And");
  const Element* conjunction = filter.find("And");
  const Element& terms = conjunction == nullptr ? filter : *conjunction;
  rule.prefix = terms.text_of("Prefix");
  for (const Element& tag : terms.children) {
    if (tag.name == "Tag" && !rule.tags.emplace(tag.text_of("Key"), tag.text_of("Value")).second)
      return invalid_request("Duplicate Tag Keys are not allowed.");
  }
  // No object could have an invalid tag.
  PREDA_CHECK(s3::parse_tagging_header(s3::encode_tagging(rule.tags)));
  if (rule.sends_deletes && !rule.tags.empty())
    return invalid_request(
        "Delete marker replication is not supported if any Tag filter is specified.");
  return {};
}

S3Result<void> read_destination(const Element& destination, Rule& rule) {
  const std::string_view arn = destination.text_of("Bucket");
  std::string_view rest = arn.starts_with(kDestinationArnPrefix) ? arn : kDestinationArnPrefix;
  rest.remove_prefix(kDestinationArnPrefix.size());
  rule.target = take_until(rest, '/');
  rule.bucket = rest;
  if (!events::check_target_name(rule.target) || (!rest.empty() && !is_bucket_name(rest)))
    return s3::invalid_argument(
        "The destination must be arn:aws:s3:::TARGET or arn:aws:s3:::TARGET/BUCKET.", "Bucket",
        arn);
  // Both become request headers. The destination decides whether they exist.
  rule.storage_class = destination.text_of("StorageClass");
  if (!access::NameRule{0, 64, "_-"}.accepts(rule.storage_class))
    return S3Code::InvalidStorageClass;
  if (const Element* encryption = destination.find("EncryptionConfiguration"))
    rule.kms_key_id = encryption->text_of("ReplicaKmsKeyID");
  if (!access::NameRule{0, 256, "_-.:/"}.accepts(rule.kms_key_id))
    return s3::invalid_argument("Invalid KMS key id.", "ReplicaKmsKeyID", rule.kms_key_id);
  return {};
}

S3Result<void> read_selection(const Element& element, Rule& rule) {
  const Element* filter = element.find("Filter");
  const Element* priority = element.find("Priority");
  const std::string_view markers = status_of(&element, "DeleteMarkerReplication");
  rule.is_legacy = filter == nullptr;
  rule.sends_deletes = markers != "Disabled";
  if (rule.is_legacy) {
    rule.prefix = element.text_of("Prefix");
    if (priority == nullptr && markers.empty()) return {};
    return invalid_request("Priority and DeleteMarkerReplication require a Filter in their rule.");
  }
  if (markers.empty())
    return invalid_request("DeleteMarkerReplication must be specified in a rule with a Filter.");
  const auto number = priority == nullptr ? 0 : parse_integer<std::int32_t>(priority->text);
  if (element.find("Prefix") != nullptr)
    return s3::malformed_xml("Rule must not contain both Filter and Prefix");
  if (!number || *number < 0)
    return s3::malformed_xml("Priority must be an integer from 0 to 2147483647");
  rule.priority = *number;
  return read_filter(*filter, rule);
}

S3Result<Rule> read_rule(const Element& element) {
  PREDA_CHECK(refuse_unbuilt_settings(element));
  Rule rule;
  rule.id = element.text_of("ID");
  rule.is_enabled = element.text_of("Status") == "Enabled";
  rule.sends_existing = status_of(&element, "ExistingObjectReplication") == "Enabled";
  rule.omits_kms_objects =
      status_of(element.find("SourceSelectionCriteria"), "SseKmsEncryptedObjects") == "Disabled";
  PREDA_CHECK(read_selection(element, rule));
  PREDA_CHECK(read_destination(*element.find("Destination"), rule));
  if (rule.id.size() > kRuleIdMaxBytes)
    return s3::invalid_argument("A rule's ID cannot exceed 255 bytes.", "ID", rule.id);
  if (rule.prefix.size() > kRulePrefixMaxBytes)
    return invalid_request("A rule's prefix cannot exceed 1,024 bytes.");
  return rule;
}

S3Result<void> check_rule_pair(const Rule& one, const Rule& other) {
  if (!one.id.empty() && one.id == other.id)
    return s3::invalid_argument("Rule Id must be unique.", "ID", one.id);
  if (one.is_legacy != other.is_legacy)
    return invalid_request("Either all rules must have a Filter, or none.");
  if (!one.is_legacy) {
    if (one.priority != other.priority) return {};
    return invalid_request(fmt::format("Found duplicate priority {}.", one.priority));
  }
  if (one.target != other.target || one.bucket != other.bucket)
    return invalid_request("Several destinations require rules with a Filter.");
  if (one.prefix.starts_with(other.prefix) || other.prefix.starts_with(one.prefix))
    return invalid_request("Overlapping prefixes require rules with a Filter and a Priority.");
  return {};
}

S3Result<Configuration> read_configuration(const Element& root) {
  PREDA_CHECK(check_element_text(root));
  Configuration configuration;
  configuration.role = root.text_of("Role");
  for (const Element& element : root.children) {
    if (element.name != "Rule") continue;
    if (configuration.rules.size() == meta::kReplicationRulesMax)
      return invalid_request(fmt::format("A bucket can have at most {} replication rules.",
                                         meta::kReplicationRulesMax));
    PREDA_TRY(Rule rule, read_rule(element));
    for (const Rule& earlier : configuration.rules) {
      PREDA_CHECK(check_rule_pair(earlier, rule));
    }
    configuration.rules.push_back(std::move(rule));
  }
  std::ranges::stable_sort(configuration.rules, std::greater{}, &Rule::priority);
  return configuration;
}

void write_rule(s3::XmlWriter& xml, const Rule& rule) {
  const auto write_switch = [&xml](const char* name, bool is_on) {
    xml.open(name).element("Status", is_on ? "Enabled" : "Disabled").close();
  };
  xml.open("Rule").element("ID", rule.id).element("Priority", std::to_string(rule.priority));
  xml.element("Status", rule.is_enabled ? "Enabled" : "Disabled").open("Filter");
  if (!rule.tags.empty()) xml.open("And");
  xml.element("Prefix", rule.prefix);
  for (const auto& [key, value] : rule.tags)
    xml.open("Tag").element("Key", key).element("Value", value).close();
  if (!rule.tags.empty()) xml.close();
  xml.close();
  write_switch("DeleteMarkerReplication", rule.sends_deletes);
  write_switch("ExistingObjectReplication", rule.sends_existing);
  if (rule.omits_kms_objects) {
    xml.open("SourceSelectionCriteria");
    write_switch("SseKmsEncryptedObjects", false);
    xml.close();
  }
  const std::string path = rule.bucket.empty() ? rule.target : rule.target + '/' + rule.bucket;
  xml.open("Destination").element("Bucket", std::string{kDestinationArnPrefix} + path);
  if (!rule.storage_class.empty()) xml.element("StorageClass", rule.storage_class);
  if (!rule.kms_key_id.empty())
    xml.open("EncryptionConfiguration").element("ReplicaKmsKeyID", rule.kms_key_id).close();
  xml.close().close();
}

}  // namespace

S3Result<Configuration> parse_configuration(std::string_view document) {
  PREDA_TRY(const Element root, s3::parse_by(kConfiguration, document));
  PREDA_TRY(Configuration configuration, read_configuration(root));
  configuration.xml = s3::to_xml(root);
  if (configuration.xml.size() > kRulesXmlMaxBytes)
    return invalid_request("The replication configuration cannot exceed 64 KiB.");
  // XML cannot carry some characters, and the stored document must mean the same rules.
  PREDA_TRY(const Element stored, s3::parse_by(kConfiguration, configuration.xml));
  PREDA_TRY(const Configuration again, read_configuration(stored));
  if (again.rules != configuration.rules)
    return invalid_request("A replication rule cannot contain control characters.");
  return configuration;
}

std::string configuration_xml(const Configuration& configuration) {
  s3::XmlWriter xml;
  xml.open_root(kConfiguration.name).element("Role", configuration.role);
  for (const Rule& rule : configuration.rules) write_rule(xml, rule);
  xml.close();
  return std::move(xml).take();
}

S3Result<std::string> without_target(std::string_view document, std::string_view target) {
  PREDA_TRY(Element root, s3::parse_by(kConfiguration, document));
  std::erase_if(root.children, [target](const Element& element) {
    if (element.name != "Rule") return false;
    const auto rule = read_rule(element);
    return rule && rule->target == target;
  });
  return root.find("Rule") == nullptr ? std::string{} : s3::to_xml(root);
}

}  // namespace predastore::replication
