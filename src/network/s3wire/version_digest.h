#pragma once

#include <string>

#include "model/layout.h"

namespace predastore::s3::origin {

// ListObjectVersions adds this element to each version for a standby key.
inline constexpr const char* kDigestElement = "PredastoreDigest";

// Covers what a standby otherwise compares with a HEAD: position, metadata, ACL, tags and lock.
std::string version_digest(const ObjectRecord& record);

}  // namespace predastore::s3::origin
