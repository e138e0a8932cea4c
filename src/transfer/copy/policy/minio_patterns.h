#pragma once

#include <set>
#include <string>
#include <string_view>

// Resources and condition values of MinIO's policies. Resources lack the prefix of their ARN.
namespace predastore::copy {

struct MinioPattern {
  std::string text{};    // the user's name is a placeholder, until render_pattern()
  bool is_exact = true;  // false: a variable that does not exist here was replaced by "*"
  bool uses_user_name = false;
};

// MinIO leaves a variable without a value in the text, so `is_anonymous` makes the name literal.
MinioPattern resolve_variables(std::string_view text, bool is_anonymous);
std::string render_pattern(std::string_view text, std::string_view user_name_key);

// The patterns that match here what the added ones match in MinIO. Each set is valid only for the
// actions of its ActionTarget.
struct ResourcePatterns {
  std::set<std::string> buckets{};
  std::set<std::string> objects{};
  std::set<std::string> objects_by_bucket{};
  bool matches_service = false;

  // If there is no exact equivalent, `may_widen` selects a wider one instead of none.
  void add_identity_resource(const std::string& pattern, bool may_widen);
  void add_bucket_resource(const std::string& pattern, std::string_view source_bucket,
                           const std::string& local_bucket);
};

bool has_wildcard(std::string_view pattern);

}  // namespace predastore::copy
