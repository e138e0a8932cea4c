#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.h"
#include "model/layout.h"

namespace predastore {

// Whether people may choose it: 1 to 16 data and 1 to 8 parity shards, and 1+0, for a single drive.
// Without parity more data shards would only add risk.
bool is_offered(RsConfig rs);
inline constexpr const char* kWhyNoParity =
    "the only scheme without parity is 1+0: more data shards would only add risk";

// What a cluster has whose scheme nobody chose, with so many nodes that may hold data.
RsConfig automatic_rs(std::size_t node_count);

// The scheme of new data from this many nodes on.
inline constexpr std::size_t kLargeClusterNodes = 6;
inline constexpr RsConfig kLargeClusterRs{3, 2};

// DATA+PARITY, such as 2+1. InvalidArgument: it is no scheme, or one that is not offered.
Result<RsConfig> parse_rs(std::string_view text);
std::string to_text(RsConfig rs);

}  // namespace predastore
