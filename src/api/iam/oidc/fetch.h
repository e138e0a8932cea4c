#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "outbound/client.h"

// Requests to identity providers. Account administrators choose the URLs, so the requests must not
// reach services that trust the node's own host or link.
namespace predastore::iam::oidc {

bool is_loopback_url(const std::string& url);
// Requires HTTPS, except on a loopback host where that is allowed.
Result<void> check_url(const std::string& url, bool allows_loopback);
// Applies to the address that a host name resolves to.
bool is_allowed_address(std::string_view address, bool allows_loopback);

class ProviderClient {
 public:
  explicit ProviderClient(Environment env) : env_(std::move(env)) {}

  // Reads at most 256 KiB within 5 s. The response to a POST is also returned with status 400 or
  // 401, because it describes an OAuth error.
  Task<Result<std::string>> fetch(outbound::Request request, bool allows_loopback);

 private:
  Environment env_;
  // By `allows_loopback`, because the address of a reused connection is not checked again.
  std::map<bool, std::unique_ptr<outbound::Client>> clients_;
};

}  // namespace predastore::iam::oidc
