#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "admin/route.h"
#include "http/server.h"

// Admin requests and responses over HTTP, for the admin port and the console.
namespace predastore::admin {

Response error_response(unsigned status, std::string message);
Response error_response(const Error& error);

// InvalidArgument above `bytes_max`.
Task<Result<std::string>> read_body(http::Exchange& exchange, std::size_t bytes_max);
// Closes the response's stream, if it has one.
Task<void> send_response(http::Exchange& exchange, Response& response,
                         std::string_view content_type);

}  // namespace predastore::admin
