#pragma once

#include <string>
#include <string_view>

#include "http/message.h"
#include "model/layout.h"
#include "s3wire/error_table.h"

// The wire syntax of versioning: the bucket's configuration, version ids and delete markers.
namespace predastore::s3 {

inline constexpr const char* kVersionIdHeader = "x-amz-version-id";
inline constexpr const char* kDeleteMarkerHeader = "x-amz-delete-marker";

// Returns `enabled` or `suspended`.
S3Result<Versioning> parse_versioning(std::string_view document);
std::string versioning_xml(Versioning versioning);
// As at AWS, a response has the element MfaDelete only after a request has set it. This bucket
// document records that. It has no other effect, so a standby does not receive it.
inline constexpr const char* kMfaDeleteDocument = "mfaDelete";
bool sets_mfa_delete(std::string_view document);
std::string versioning_xml_with_mfa_delete(Versioning versioning);

// Rejects what no store could have issued. The metadata decides whether the rest is well-formed.
S3Result<void> check_version_id(std::string_view version_id);

// Adds nothing for an object of a bucket that was never versioned.
void add_version_header(http::Headers& headers, const ObjectRecord& record);
// The headers of an error that reports a delete marker.
void add_delete_marker_headers(http::Headers& headers, const S3Error& error);

}  // namespace predastore::s3
