#pragma once

#include <string>
#include <string_view>

#include "s3/authorization/permit.h"

namespace predastore::s3 {

// The elements UserMetadata and UserTags of one entry in a listing with metadata=true. They show
// only what HeadObject and GetObjectTagging would return to the caller.
std::string listed_metadata_xml(Permit& permit, std::string_view key, const ObjectRecord& record,
                                std::string_view version);

}  // namespace predastore::s3
