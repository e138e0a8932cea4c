#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "s3wire/error_table.h"

namespace predastore::s3 {

// An empty protocol or host is that of the request.
struct RoutingRule {
  std::string prefix{};
  unsigned error_status = 0;  // 0: the rule applies before the object is read
  unsigned redirect_status = 301;
  std::string protocol{};
  std::string host{};
  std::optional<std::string> new_key{};
  std::optional<std::string> new_prefix{};
};

struct Website {
  std::optional<RoutingRule> redirect_all{};
  std::string index_suffix{};
  std::string error_key{};  // empty: none
  std::vector<RoutingRule> rules{};
};

// Parses a result of check_website().
S3Result<Website> read_website(std::string_view stored);

// The document of PutBucketWebsite as it is stored.
S3Result<std::string> check_website(std::string_view document, std::string_view bucket);

}  // namespace predastore::s3
