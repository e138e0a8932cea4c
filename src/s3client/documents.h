#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

// The XML documents of S3 requests and responses. Unsupported: not the expected document.
namespace predastore::s3client {

struct ListedObject {
  std::string key;
  std::optional<std::uint64_t> size_bytes;
};
struct ListPage {
  std::vector<ListedObject> objects;
  std::string next_token;  // empty on the last page
};
Result<ListPage> parse_list_page(std::string_view xml);

// Both fields are printable ASCII of limited length, safe for logs and terminals.
struct ServiceError {
  std::string code;
  std::string message;
};
std::optional<ServiceError> parse_service_error(std::string_view xml);

Result<std::string> parse_upload_id(std::string_view xml);
Result<std::string> parse_completed_etag(std::string_view xml);
std::string completion_document(const std::vector<std::string>& part_etags);

}  // namespace predastore::s3client
