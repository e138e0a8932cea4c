#pragma once

#include <vector>

#include "copy/source/requester.h"

namespace predastore::importer::s3source {

// Source::fetch_parts. The sizes are never guessed: a wrong layout would fail the ETag check.
Task<Result<std::vector<SourcePart>>> fetch_part_layout(Requester& requester,
                                                        const SourceBucket& bucket,
                                                        const SourceVersion& version,
                                                        std::uint32_t count);

// Sets `first_byte`. False unless the sizes add up to `total_bytes`.
bool lay_out_parts(std::vector<SourcePart>& parts, std::uint64_t total_bytes);
// The size of the plaintext in a part that MinIO has encrypted.
std::uint64_t minio_plaintext_size(std::uint64_t stored_bytes);

}  // namespace predastore::importer::s3source
