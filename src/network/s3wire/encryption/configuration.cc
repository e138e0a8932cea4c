#include "s3wire/encryption/configuration.h"

#include <array>
#include <utility>

#include "s3wire/encryption/headers.h"
#include "s3wire/settings/schema.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

constexpr auto kSseDefault =
    std::to_array<ElementRule>({{"SSEAlgorithm", 1, 1}, {"KMSMasterKeyID"}});
constexpr auto kSseBlockedTypes = std::to_array<ElementRule>({{"EncryptionType"}});
constexpr auto kSseRule =
    std::to_array<ElementRule>({{"ApplyServerSideEncryptionByDefault", 0, 1, kSseDefault},
                                {"BucketKeyEnabled"},
                                {"BlockedEncryptionTypes", 0, 1, kSseBlockedTypes}});
constexpr auto kSseRules = std::to_array<ElementRule>({{"Rule", 1, 1, kSseRule}});
constexpr ElementRule kSseDocument{"ServerSideEncryptionConfiguration", 1, 1, kSseRules};

S3Result<void> read_default_encryption(const Element& element, BucketEncryption& encryption) {
  const auto mode = parse_encryption_algorithm(element.text_of("SSEAlgorithm"), "SSEAlgorithm");
  if (!mode && mode.error().code == S3Code::NotImplemented) return mode.error();
  if (!mode) return malformed_xml("SSEAlgorithm must be AES256 or aws:kms");
  encryption.mode = *mode;
  encryption.kms_key_id = element.text_of("KMSMasterKeyID");
  if (encryption.kms_key_id.empty()) return {};
  if (encryption.mode == EncryptionMode::sse_kms) return check_kms_key_id(encryption.kms_key_id);
  return S3Error{S3Code::InvalidArgument,
                 "a KMSMasterKeyID is not applicable if the default sse algorithm is not aws:kms"}
      .with("ArgumentName", "ApplyServerSideEncryptionByDefault");
}

}  // namespace

S3Result<BucketEncryption> parse_encryption_configuration(std::string_view document) {
  PREDA_TRY(const Element root, parse_by(kSseDocument, document));
  const Element& rule = root.children.front();
  BucketEncryption encryption;
  if (const Element* by_default = rule.find("ApplyServerSideEncryptionByDefault")) {
    PREDA_CHECK(read_default_encryption(*by_default, encryption));
  }
  if (const Element* flag = rule.find("BucketKeyEnabled")) {
    const std::string value = http::to_lower(flag->text);
    if (value != "true" && value != "false")
      return malformed_xml("BucketKeyEnabled must be true or false");
    encryption.is_bucket_key_enabled = value == "true";
  }
  const Element* blocked = rule.find("BlockedEncryptionTypes");
  if (blocked != nullptr && !blocked->children.empty()) {
    const std::string_view type = blocked->text_of("EncryptionType");
    if (type != "SSE-C" && type != "NONE")
      return malformed_xml("EncryptionType must be SSE-C or NONE");
    encryption.blocked = type == "NONE" ? BlockedEncryption::none : BlockedEncryption::sse_c;
  }
  if (encryption == BucketEncryption{})
    return malformed_xml("Rule must contain a setting, such as ApplyServerSideEncryptionByDefault");
  return encryption;
}

std::string encryption_configuration_xml(const BucketEncryption& encryption, bool omits_defaults) {
  XmlWriter xml;
  xml.open_root(kSseDocument.name).open("Rule");
  if (encryption.mode != EncryptionMode::none) {
    xml.open("ApplyServerSideEncryptionByDefault")
        .element("SSEAlgorithm", encryption_algorithm_name(encryption.mode));
    if (!encryption.kms_key_id.empty()) xml.element("KMSMasterKeyID", encryption.kms_key_id);
    xml.close();
  }
  if (encryption.is_bucket_key_enabled || !omits_defaults)
    xml.element("BucketKeyEnabled", encryption.is_bucket_key_enabled);
  if (encryption.blocked != BlockedEncryption::unspecified) {
    const std::string_view type = encryption.blocked == BlockedEncryption::none ? "NONE" : "SSE-C";
    xml.open("BlockedEncryptionTypes").element("EncryptionType", type).close();
  }
  xml.close().close();
  return std::move(xml).take();
}

}  // namespace predastore::s3
