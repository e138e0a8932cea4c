// Encryption headers and configurations: no crash, accepted values are safe in a response, and an
// accepted configuration is read back as the same.
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/assert.h"
#include "s3wire/encryption/configuration.h"
#include "s3wire/encryption/headers.h"
#include "s3wire/header_syntax.h"

namespace {

using namespace predastore;
using namespace predastore::s3;

// Each line is the value of one header. An empty line omits the header.
http::Headers headers_from_lines(std::string_view text) {
  http::Headers headers;
  for (const char* name :
       {kEncryptionHeader, kKmsKeyIdHeader, kKmsContextHeader, kBucketKeyHeader,
        kCustomerKeyHeaders.algorithm, kCustomerKeyHeaders.key, kCustomerKeyHeaders.key_md5}) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (!line.empty()) headers.add(name, std::string{line});
  }
  return headers;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  if (const auto parsed = parse_encryption_configuration(text)) {
    const auto again = parse_encryption_configuration(encryption_configuration_xml(*parsed));
    PREDA_ASSERT(again && *again == *parsed);
  }
  const http::Headers request = headers_from_lines(text);
  const auto requested = parse_encryption_headers(request);
  if (!requested) return 0;
  PREDA_ASSERT((requested->mode == EncryptionMode::sse_c) == !requested->customer_key.empty());
  ObjectEncryption encryption;
  encryption.mode = requested->mode;
  encryption.kms_key_id = requested->kms_key_id;
  encryption.kms_context = requested->kms_context;
  const http::Headers response = new_encryption_headers(encryption, request);
  for (const http::Header& header : response.entries()) PREDA_ASSERT(is_header_value(header.value));
  return 0;
}
