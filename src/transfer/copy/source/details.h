#pragma once

#include "copy/source/documents.h"
#include "copy/source/source.h"
#include "http/message.h"

namespace predastore::copy::s3source {

// Above the limits of a PUT, because the record can hold it, and the data already exists.
inline constexpr std::size_t kImportedHeadersMaxBytes = 24 * 1024;

// From the headers of a GET or HEAD of a whole version, and its tags. Unsupported if the version
// cannot be stored without losing its lock or its metadata.
Result<VersionDetails> details_of(const SourceBucket& bucket, const SourceVersion& version,
                                  const http::Headers& response, const SourceTags& tags);

}  // namespace predastore::copy::s3source
