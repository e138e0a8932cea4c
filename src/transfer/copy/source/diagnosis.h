#pragma once

#include <string>

#include "copy/source/request.h"

// Classifies the source's failures, and states the remedy. The errors do not name the request.
namespace predastore::copy::s3source {

enum class ServerKind : std::uint8_t { unknown, minio, predastore, seaweedfs };
ServerKind server_kind_of(const Response& response);

bool is_absent(const Response& response);  // NoSuchKey or NoSuchVersion
bool is_delete_marker(const Response& response);
bool is_unimplemented(const Response& response);
bool is_unreadable(const Response& response);  // SSE-C or archived
bool demands_tls(const Response& response);    // a TLS port received plain HTTP

Error error_of_response(const Request& request, const Response& response);
// For a successful response with the wrong content.
Error unexpected_response(const Response& response, const std::string& problem);

// `was_reached`: the endpoint has responded before, so its URL is correct.
Error diagnose_network_error(const Error& cause, bool uses_tls, bool was_reached);

}  // namespace predastore::copy::s3source
