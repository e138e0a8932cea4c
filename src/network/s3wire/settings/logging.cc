#include "s3wire/settings/logging.h"

#include <array>

#include "model/limits.h"
#include "s3wire/settings/schema.h"

namespace predastore::s3 {
namespace {

constexpr auto kGrantee =
    std::to_array<ElementRule>({{"DisplayName"}, {"EmailAddress"}, {"ID"}, {"URI"}});
constexpr auto kGrant = std::to_array<ElementRule>({{"Grantee", 0, 1, kGrantee}, {"Permission"}});
constexpr auto kGrants = std::to_array<ElementRule>({{"Grant", 0, ElementRule::kAny, kGrant}});
constexpr auto kPartitioned = std::to_array<ElementRule>({{"PartitionDateSource"}});
constexpr auto kFormat =
    std::to_array<ElementRule>({{"SimplePrefix"}, {"PartitionedPrefix", 0, 1, kPartitioned}});
constexpr auto kEnabled = std::to_array<ElementRule>({{"TargetBucket", 1, 1},
                                                      {"TargetGrants", 0, 1, kGrants},
                                                      {"TargetObjectKeyFormat", 0, 1, kFormat},
                                                      {"TargetPrefix", 1, 1}});
constexpr auto kStatus = std::to_array<ElementRule>({{"LoggingEnabled", 0, 1, kEnabled}});
constexpr ElementRule kDocument{"BucketLoggingStatus", 1, 1, kStatus};

bool is_good_format(const Element& format) {
  if (format.children.size() != 1) return false;
  const Element* partitioned = format.find("PartitionedPrefix");
  if (partitioned == nullptr || partitioned->children.empty()) return true;
  const std::string_view source = partitioned->text_of("PartitionDateSource");
  return source == "EventTime" || source == "DeliveryTime";
}

S3Result<void> check_log_prefix(std::string_view prefix, bool is_partitioned) {
  constexpr std::size_t kNameBytes = 36;           // YYYY-MM-DD-hh-mm-ss-UNIQUE
  constexpr std::size_t kPartitionMaxBytes = 152;  // ACCOUNT/REGION/BUCKET/YYYY/MM/DD/
  const std::size_t max_bytes =
      kKeyMaxBytes - kNameBytes - (is_partitioned ? kPartitionMaxBytes : 0);
  if (prefix.size() <= max_bytes) return {};
  return invalid_argument(
      "The keys of the log objects would be too long. Use a prefix of at most " +
          std::to_string(max_bytes) + " bytes.",
      "TargetPrefix", prefix);
}

}  // namespace

S3Result<std::string> check_logging(std::string_view document, std::string_view /*bucket*/) {
  PREDA_TRY(const Element root, parse_by(kDocument, document));
  const Element* enabled = root.find("LoggingEnabled");
  if (enabled == nullptr) return std::string{};
  if (enabled->text_of("TargetBucket").empty())
    return malformed_xml("TargetBucket must not be empty");
  const Element* format = enabled->find("TargetObjectKeyFormat");
  if (format != nullptr && !is_good_format(*format))
    return malformed_xml(
        "TargetObjectKeyFormat must contain either SimplePrefix, or PartitionedPrefix with a "
        "PartitionDateSource of EventTime or DeliveryTime");
  const bool is_partitioned = format != nullptr && format->find("PartitionedPrefix") != nullptr;
  PREDA_CHECK(check_log_prefix(enabled->text_of("TargetPrefix"), is_partitioned));
  const Element* grants = enabled->find("TargetGrants");
  if (grants != nullptr && !grants->children.empty()) {
    return S3Error{S3Code::AccessControlListNotSupported,
                   "Target grants not allowed for bucket owner enforced buckets"};
  }
  return to_xml(root);
}

std::optional<LogTarget> read_log_target(std::string_view stored) {
  const S3Result<Element> root = parse_by(kDocument, stored);
  const Element* enabled = root ? root->find("LoggingEnabled") : nullptr;
  if (enabled == nullptr) return std::nullopt;
  LogTarget target;
  target.bucket = enabled->text_of("TargetBucket");
  target.prefix = enabled->text_of("TargetPrefix");
  const Element* format = enabled->find("TargetObjectKeyFormat");
  const Element* partitioned = format == nullptr ? nullptr : format->find("PartitionedPrefix");
  target.is_partitioned = partitioned != nullptr;
  target.is_by_time_of_event =
      partitioned != nullptr && partitioned->text_of("PartitionDateSource") == "EventTime";
  return target;
}

}  // namespace predastore::s3
