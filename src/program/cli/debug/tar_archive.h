#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace predastore::cli {

// Encodes files, keyed by path, as a POSIX ustar archive. A path must be shorter than 100 bytes.
std::string encode_tar(const std::map<std::string, std::string>& files,
                       std::int64_t modified_seconds);

}  // namespace predastore::cli
