#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace predastore::crypto {

// The DNS names and IP addresses for which clients accept the first certificate of `pem`.
Result<std::vector<std::string>> host_names_of(std::string_view pem);

}  // namespace predastore::crypto
