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

// All fields are printable ASCII of limited length, safe for logs and terminals.
struct ServiceError {
  std::string code;
  std::string message;
  std::string region{};  // that the request should have been signed for, if the server names it
};
std::optional<ServiceError> parse_service_error(std::string_view xml);

// Shortens text from a server, and replaces all but printable ASCII.
std::string printable(std::string_view text);

Result<std::string> parse_upload_id(std::string_view xml);
Result<std::string> parse_completed_etag(std::string_view xml);
std::string completion_document(const std::vector<std::string>& part_etags);

}  // namespace predastore::s3client
