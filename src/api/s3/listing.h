#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/bucket/acl.h"
#include "access/bucket/acl_syntax.h"
#include "access/identity/access_state.h"
#include "meta/object_service.h"
#include "s3wire/error_table.h"
#include "s3wire/query.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {

// The owners of the objects in one bucket.
struct Owners {
  Owner bucket;
  const access::AccessState* accounts = nullptr;  // null: the bucket's owner owns all objects

  Owner of(const access::StoredHeaders& object) const;
};

// max-keys, max-uploads, max-parts: 1000 when absent or empty, at most 1000 whatever is asked;
// InvalidArgument for what is no number in 0..2^31-1.
S3Result<std::uint32_t> parse_page_size(const Query& query, std::string_view name);
// encoding-type: absent or "url".
S3Result<bool> parse_encoding_type(const Query& query);

// What a page of so many entries may take in memory, its XML included: keys of 1024 bytes, escaped.
inline std::uint64_t page_memory_bytes(std::uint32_t entries) {
  return std::uint64_t{entries} * 4096;
}

// Writes the names of one listing. They are URL-encoded only on request, because other clients
// would take the encoded names for those of other objects.
class NameEncoding {
 public:
  explicit NameEncoding(bool is_url, bool is_strict_xml = false)
      : is_url_(is_url), is_strict_xml_(is_strict_xml) {}
  bool is_url() const { return is_url_; }
  ExactText operator()(std::string_view name) const;

 private:
  bool is_url_;
  bool is_strict_xml_;  // U+FFFD replaces the characters that XML 1.0 does not allow
};

// An opaque continuation token: no promise to clients, checked when it comes back.
std::string make_token(std::string_view start_after);
std::optional<std::string> read_token(std::string_view token);

// A query parameter that must be UTF-8.
S3Result<std::string> parse_name(const Query& query, std::string_view name);

// ListObjects and ListObjectsV2.
struct ObjectListing {
  bool is_v2 = false;
  std::string bucket;
  std::string prefix;
  std::string delimiter;
  std::uint32_t max_keys = 1000;
  bool is_url_encoded = false;
  bool is_strict_xml = false;                     // see NameEncoding
  bool fetches_owner = false;                     // V1 always
  std::string marker;                             // V1
  std::string start_after;                        // V2
  std::optional<std::string> continuation_token;  // V2, as it came
  std::string resume_after;                       // what either of them means
  // For metadata=true: further XML elements for each entry of the page. Otherwise empty.
  std::vector<std::string> entry_details;

  std::string_view details_of(std::size_t entry) const {
    return entry < entry_details.size() ? entry_details[entry] : std::string_view{};
  }
  meta::ListQuery query() const;
};
S3Result<ObjectListing> parse_object_listing(std::string bucket, const Query& query, bool is_v2);
std::string object_listing_xml(const ObjectListing& listing, const meta::ListPage& page,
                               const Owners& owners);

// The request and the response of ListObjectVersions.
struct VersionListing {
  ObjectListing objects;                         // its marker is the key marker
  std::optional<std::string> version_id_marker;  // as it came

  meta::VersionQuery query() const;
};
S3Result<VersionListing> parse_version_listing(std::string bucket, const Query& query);
std::string version_listing_xml(const VersionListing& listing, const meta::VersionPage& page,
                                const Owners& owners);

// ListBuckets.
struct BucketListing {
  std::string prefix;
  std::string region;  // empty: all
  std::uint32_t max_buckets = 10'000;
  std::string resume_after;
};
S3Result<BucketListing> parse_bucket_listing(const Query& query);
std::string bucket_listing_xml(const BucketListing& listing, std::vector<BucketRecord> buckets,
                               const Owner& owner);

}  // namespace predastore::s3
