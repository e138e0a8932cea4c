#pragma once

#include <filesystem>
#include <string>

#include "admin/route.h"

namespace predastore::admin {

// Generates openapi.yaml from the route table, with descriptions from the comments of the headers
// in `api_directory`. Fails if a struct's members differ from its BOOST_DESCRIBE_STRUCT list.
Result<std::string> generate_openapi(std::span<const Route> routes,
                                     const std::filesystem::path& api_directory);

}  // namespace predastore::admin
