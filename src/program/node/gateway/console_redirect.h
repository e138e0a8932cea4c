#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "http/server.h"

namespace predastore::node {

struct Config;

// Sends a browser that opens the S3 port to the console.
class ConsoleRedirect {
 public:
  ConsoleRedirect() = default;  // redirects nothing
  explicit ConsoleRedirect(const Config& config);

  // Empty for a request that S3 must serve, and if the browser might not reach the console.
  std::string location_for(const http::RequestHead& request) const;
  static Task<void> respond(http::Exchange* exchange, std::string location);

 private:
  std::string url_;  // console.url
  std::vector<std::string> domains_;
  bool has_tls_ = false;
  std::uint16_t s3_port_ = 0;
  std::uint16_t console_port_ = 0;  // 0 unless the console listens wherever S3 does
};

}  // namespace predastore::node
