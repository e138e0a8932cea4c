#pragma once

#include <map>
#include <string>

#include "http/message.h"
#include "model/layout.h"
#include "s3wire/error_table.h"
#include "s3wire/query.h"

namespace predastore::s3 {

inline constexpr std::string_view kMetaPrefix = "x-amz-meta-";
inline constexpr std::size_t kUserMetadataMaxBytes = 2048;  // names and values, as AWS counts
inline constexpr std::size_t kContentHeadersMaxBytes = 8192;
inline constexpr std::size_t kRedirectLocationMaxBytes = 2048;

// What a write says about its object, as ObjectRecord keeps it.
struct ObjectHeaders {
  std::map<std::string, std::string> headers;        // content-type, ...; lower case
  std::map<std::string, std::string> user_metadata;  // without x-amz-meta-, lower case
};

struct ObjectHeaderLimits {
  std::size_t metadata_max_bytes = kUserMetadataMaxBytes;
  std::size_t content_max_bytes = kContentHeadersMaxBytes;
  bool decodes_words = true;  // of RFC 2047, in metadata
};

// From the headers of PutObject, CreateMultipartUpload or CopyObject. `aws-chunked` is taken out of
// Content-Encoding. MetadataTooLarge; InvalidRedirectLocation; InvalidArgument for values that are
// not UTF-8 or hold control characters.
S3Result<ObjectHeaders> object_headers(const http::Headers& headers,
                                       ObjectHeaderLimits limits = {});

// Headers that ask for what is not built, on a write (event holds, other storage
// classes): refused, never left out of account.
S3Result<void> refuse_unbuilt(const http::Headers& headers);

std::string quoted_etag(std::string_view etag);

}  // namespace predastore::s3
