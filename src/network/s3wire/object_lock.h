#pragma once

#include <string>
#include <string_view>

#include "http/message.h"
#include "model/version.h"
#include "s3wire/error_table.h"

// The wire syntax of Object Lock. The metadata enforces the locks.
namespace predastore::s3 {

inline constexpr const char* kLockModeHeader = "x-amz-object-lock-mode";
inline constexpr const char* kRetainUntilHeader = "x-amz-object-lock-retain-until-date";
inline constexpr const char* kLegalHoldHeader = "x-amz-object-lock-legal-hold";
inline constexpr const char* kBucketLockHeader = "x-amz-bucket-object-lock-enabled";

// Empty for `none` and `unset`.
std::string_view retention_mode_name(RetentionMode mode);
std::string_view legal_hold_name(LegalHold hold);

// The lock that the headers of a write request for the new version.
S3Result<ObjectLock> parse_lock_headers(const http::Headers& headers);
// Whether CreateBucket requests Object Lock.
S3Result<bool> parse_bucket_lock_header(const http::Headers& headers);
bool requests_governance_bypass(const http::Headers& headers);
void add_retention_headers(http::Headers& headers, const Retention& retention);

// A document without a rule, or an empty <Retention/>, gives the mode `none`.
S3Result<DefaultRetention> parse_lock_configuration(std::string_view document);
S3Result<Retention> parse_retention(std::string_view document);
S3Result<LegalHold> parse_legal_hold(std::string_view document);

std::string lock_configuration_xml(const DefaultRetention& retention);
std::string retention_xml(const Retention& retention);
std::string legal_hold_xml(LegalHold hold);

}  // namespace predastore::s3
