#pragma once

#include <filesystem>
#include <string>

#include "base/result.h"

namespace predastore::admin {

// Generates openapi.yaml from the route table, with descriptions from the comments of the headers
// in `api_directory`. Fails if a struct's members differ from its BOOST_DESCRIBE_STRUCT list.
Result<std::string> generate_openapi(const std::filesystem::path& api_directory);

}  // namespace predastore::admin
