#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "crypto/secret.h"
#include "s3/live_settings.h"

namespace predastore::console {

struct OidcOptions {
  std::string issuer{};
  std::string client_id{};
  crypto::Secret client_secret{};  // empty for a public client
  std::string name{};
  std::string scopes{};
};

struct Options {
  std::string url{};  // as browsers reach the console; may be empty
  bool allows_http = false;
  bool has_tls = false;  // also on the S3 port
  // Distinguishes the cookies of clusters on one host, because browsers share them between ports.
  std::string cluster_tag{};
  std::string node_name{};
  std::string region{};
  std::string s3_url{};  // empty: the page's host with `s3_port`
  std::uint16_t s3_port = 0;
  std::string advertised_s3_address{};  // HOST:PORT, for pages on a loopback host; may be empty
  const s3::LiveSettings* live_settings = nullptr;  // required to serve requests
  std::optional<OidcOptions> oidc{};
};

}  // namespace predastore::console
