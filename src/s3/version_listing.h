#pragma once

#include <optional>
#include <string>

#include "s3/listing.h"

namespace predastore::s3 {

// ListObjectVersions. No bucket has versions yet, so each object has one, whose id is "null", as
// AWS has it in buckets that never had more.
struct VersionListing {
  ObjectListing objects;                         // its marker is the key marker
  std::optional<std::string> version_id_marker;  // as it came
};
S3Result<VersionListing> parse_version_listing(std::string bucket, const Query& query);
std::string version_listing_xml(const VersionListing& listing, const meta::ListPage& page,
                                const Owners& owners);

}  // namespace predastore::s3
