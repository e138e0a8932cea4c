#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "env/clock.h"
#include "http/server.h"
#include "s3/operation.h"

namespace predastore::s3 {

// One line of a bucket's access log, with AWS's fields. Empty text and numbers that are not there
// are written as "-".
struct AccessRecord {
  std::string owner;
  std::string bucket;
  WallTime received;
  std::string remote_address;  // with or without a port
  std::string requester;
  std::string request_id;
  std::string operation;  // "REST.GET.OBJECT"
  std::string key;
  std::string request_line;  // "GET /bucket/key HTTP/1.1"
  unsigned status = 0;
  std::string error_code;
  std::uint64_t bytes_sent = 0;
  std::optional<std::uint64_t> object_bytes;
  std::int64_t total_ms = 0;
  std::string referer;
  std::string user_agent;
  std::string version_id;
  std::string host_id;
  std::string signature;       // "SigV4"
  std::string authentication;  // "AuthHeader"
  std::string tls_cipher;
  std::string tls_version;
  std::string host;
  std::string region;
};

// With its line end. What clients chose cannot end a field or the line: it is percent-encoded.
std::string access_line(const AccessRecord& record);

// AWS's name of an operation in these logs. `name` is that of the operation table, or another one
// for a request that reached no operation.
std::string logged_operation(std::string_view name, std::string_view method, Level level);

// What the request itself and its connection say.
AccessRecord record_of(const http::Exchange& exchange);

}  // namespace predastore::s3
