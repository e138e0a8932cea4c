#pragma once

#include <cstdint>
#include <string>

#include "http/server.h"
#include "s3/live_settings.h"

namespace predastore::node {

struct Config;

// Sends a browser that opens the S3 port to the console.
class ConsoleRedirect {
 public:
  ConsoleRedirect() = default;  // redirects nothing
  ConsoleRedirect(const Config& config, const s3::LiveSettings& settings);

  // Empty for a request that S3 must serve, and if the browser might not reach the console.
  std::string location_for(const http::RequestHead& request) const;
  static Task<void> respond(http::Exchange* exchange, std::string location);

 private:
  std::string url_;  // console.url
  const s3::LiveSettings* settings_ = nullptr;
  bool has_tls_ = false;
  std::uint16_t s3_port_ = 0;
  std::uint16_t console_port_ = 0;  // 0 unless the console listens wherever S3 does
};

}  // namespace predastore::node
