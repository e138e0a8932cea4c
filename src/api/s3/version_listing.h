#pragma once

#include <optional>
#include <string>

#include "s3/listing.h"

namespace predastore::s3 {

// The request and the response of ListObjectVersions.
struct VersionListing {
  ObjectListing objects;                         // its marker is the key marker
  std::optional<std::string> version_id_marker;  // as it came

  meta::VersionQuery query() const;
};
S3Result<VersionListing> parse_version_listing(std::string bucket, const Query& query);
std::string version_listing_xml(const VersionListing& listing, const meta::VersionPage& page,
                                const Owners& owners);

}  // namespace predastore::s3
