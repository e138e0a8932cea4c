#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "s3wire/error_table.h"
#include "s3wire/tagging.h"

// The ReplicationConfiguration of a bucket. Pure.
namespace predastore::replication {

inline constexpr std::size_t kRulesXmlMaxBytes = std::size_t{64} << 10;
// Followed by TARGET or TARGET/BUCKET.
inline constexpr std::string_view kDestinationArnPrefix = "arn:aws:s3:::";

struct Rule {
  std::string id{};
  bool is_enabled = true;
  bool is_legacy = false;  // the first version of the schema, without Filter
  std::int32_t priority = 0;
  std::string prefix{};
  s3::Tags tags{};
  bool sends_deletes = false;
  bool sends_existing = false;
  bool omits_kms_objects = false;
  std::string target{};
  std::string bucket{};  // empty: the only one of the target
  std::string storage_class{};
  std::string kms_key_id{};
  friend bool operator==(const Rule&, const Rule&) = default;
};

struct Configuration {
  std::vector<Rule> rules{};  // by falling priority
  std::string xml{};          // as GetBucketReplication returns it
  std::string role{};         // has no effect
};

s3::S3Result<Configuration> parse_configuration(std::string_view document);
// Writes the role and the rules, all with a Filter.
std::string configuration_xml(const Configuration& configuration);
// The document without the rules for a target. Empty if no rule remains.
s3::S3Result<std::string> without_target(std::string_view document, std::string_view target);

}  // namespace predastore::replication
