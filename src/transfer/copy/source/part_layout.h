#pragma once

#include <vector>

#include "copy/source/requester.h"

namespace predastore::copy {

// Source::fetch_parts. The sizes are never guessed: a wrong layout would fail the ETag check.
Task<Result<std::vector<SourcePart>>> fetch_part_layout(s3source::Requester& requester,
                                                        const SourceBucket& bucket,
                                                        const SourceVersion& version,
                                                        std::uint32_t count);

// Sets `first_byte`. False unless the sizes add up to `total_bytes`.
bool lay_out_parts(std::vector<SourcePart>& parts, std::uint64_t total_bytes);
// Parts for a version whose own are unknown or too large: `count` of them if they fit, so that
// their number agrees with the ETag. 0: any number.
std::vector<SourcePart> divide_into_parts(std::uint64_t size_bytes, std::uint32_t count);

// Parts that every service accepts: all but the last have one size, from 5 MiB to 5 GiB minus
// 5 MiB. Returns `parts`, which are laid out and not empty, if they qualify. Added parts have no
// number.
std::vector<SourcePart> uniform_parts(std::vector<SourcePart> parts);

}  // namespace predastore::copy
