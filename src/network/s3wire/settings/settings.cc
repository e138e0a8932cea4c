#include "s3wire/settings/settings.h"

#include <algorithm>
#include <array>

#include "http/message.h"
#include "s3wire/settings/cors.h"
#include "s3wire/settings/logging.h"
#include "s3wire/settings/schema.h"
#include "s3wire/settings/website.h"
#include "s3wire/tagging.h"

namespace predastore::s3 {
namespace {

constexpr auto kOwnership = std::to_array<ElementRule>({{"ObjectOwnership", 1, 1}});
constexpr auto kOwnershipRules = std::to_array<ElementRule>({{"Rule", 1, 1, kOwnership}});
constexpr ElementRule kOwnershipDocument{"OwnershipControls", 1, 1, kOwnershipRules};

constexpr auto kPayer = std::to_array<ElementRule>({{"Payer", 1, 1}});
constexpr ElementRule kPaymentDocument{"RequestPaymentConfiguration", 1, 1, kPayer};

constexpr auto kStatus = std::to_array<ElementRule>({{"Status", 1, 1}});
constexpr ElementRule kAccelerateDocument{"AccelerateConfiguration", 1, 1, kStatus};

constexpr auto kBlockFlags = std::to_array<ElementRule>(
    {{"BlockPublicAcls"}, {"IgnorePublicAcls"}, {"BlockPublicPolicy"}, {"RestrictPublicBuckets"}});
constexpr ElementRule kBlockDocument{"PublicAccessBlockConfiguration", 1, 1, kBlockFlags};

S3Result<std::string> check_access_block(std::string_view document, std::string_view /*bucket*/) {
  PREDA_TRY(const Element sent, parse_by(kBlockDocument, document));
  if (sent.children.empty())
    return S3Error{S3Code::InvalidRequest, "Must specify at least one configuration."};
  Element complete{sent.name, {}, {}};
  for (const ElementRule& flag : kBlockFlags) {
    const Element* element = sent.find(flag.name);
    const std::string value = element == nullptr ? "false" : http::to_lower(element->text);
    if (value != "true" && value != "false")
      return malformed_xml(std::string{flag.name} + " must be true or false");
    complete.children.push_back({std::string{flag.name}, value, {}});
  }
  return to_xml(complete);
}

S3Result<std::string> check_tags(std::string_view document, std::string_view /*bucket*/) {
  PREDA_TRY(const Tags tags, parse_tagging_document(document, kBucketTagsMax));
  return tags.empty() ? std::string{} : tagging_xml(tags);
}

S3Result<std::string> check_ownership(std::string_view document, std::string_view /*bucket*/) {
  PREDA_TRY(const Element root, parse_by(kOwnershipDocument, document));
  if (!is_ownership(root.children.front().text_of("ObjectOwnership")))
    return malformed_xml(
        "ObjectOwnership must be BucketOwnerEnforced, BucketOwnerPreferred or ObjectWriter");
  return to_xml(root);
}

S3Result<std::string> check_payment(std::string_view document, std::string_view /*bucket*/) {
  PREDA_TRY(const Element root, parse_by(kPaymentDocument, document));
  const std::string_view payer = root.text_of("Payer");
  if (payer != "BucketOwner" && payer != "Requester")
    return malformed_xml("Payer must be BucketOwner or Requester");
  return to_xml(root);
}

S3Result<std::string> check_acceleration(std::string_view document, std::string_view bucket) {
  if (bucket.find('.') != std::string_view::npos) {
    return S3Error{S3Code::InvalidRequest,
                   "S3 Transfer Acceleration is not supported for buckets with periods (.) in "
                   "their names"};
  }
  PREDA_TRY(const Element root, parse_by(kAccelerateDocument, document));
  const std::string_view status = root.text_of("Status");
  if (status != "Enabled" && status != "Suspended")
    return malformed_xml("Status must be Enabled or Suspended");
  return to_xml(root);
}

S3Result<std::string> check_cors_of(std::string_view document, std::string_view /*bucket*/) {
  return check_cors(document);
}

constexpr std::size_t kUsualMax = std::size_t{64} << 10;
constexpr auto kKinds = std::to_array<SettingKind>({
    {"cors", kUsualMax, true, check_cors_of},
    {kTaggingSetting, kUsualMax, true, check_tags},
    {kOwnershipSetting, kUsualMax, true, check_ownership},
    {"publicAccessBlock", kUsualMax, false, check_access_block},
    {"requestPayment", kUsualMax, true, check_payment},
    {"accelerate", kUsualMax, false, check_acceleration},
    {"website", 2 * kUsualMax, true, check_website},
    {kLoggingSetting, kUsualMax, true, check_logging},
});

}  // namespace

const SettingKind& setting_named(std::string_view name) {
  const auto at = std::ranges::find(kKinds, name, &SettingKind::name);
  PREDA_ASSERT(at != kKinds.end());
  return *at;
}

bool is_ownership(std::string_view text) {
  return text == kDefaultOwnership || text == "BucketOwnerPreferred" || text == "ObjectWriter";
}

std::string ownership_xml(std::string_view ownership) {
  Element rule{"Rule", {}, {Element{"ObjectOwnership", std::string(ownership), {}}}};
  return to_xml(Element{"OwnershipControls", {}, {std::move(rule)}});
}

}  // namespace predastore::s3
