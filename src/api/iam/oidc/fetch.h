#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "outbound/client.h"

namespace predastore::meta::pb {
class Entity;
}

// Requests to identity providers. Account administrators choose the URLs, so the requests must not
// reach services that trust the node's own host or link.
namespace predastore::iam::oidc {

// Requires HTTPS, except on a loopback host where that is allowed.
Result<void> check_url(const std::string& url, bool allows_loopback);
// Applies to the address that a host name resolves to.
bool is_allowed_address(std::string_view address, bool allows_loopback);

struct Location {
  std::string discovery_url{};
  // Empty if the discovery document defines it, as with MinIO's variables. If such a document comes
  // over plain HTTP, its endpoints may use that too.
  std::string issuer{};
  // Whether a host name may resolve to a loopback address: only for the first account.
  bool allows_loopback = false;

  static Location of_issuer(const std::string& issuer, bool is_of_first_account);
  static Location of_document(const std::string& discovery_url);  // from MinIO's variables
  static Location of_sign_on(const meta::pb::Entity& provider);
  const std::string& name() const { return issuer.empty() ? discovery_url : issuer; }
  Result<void> check_endpoint(const std::string& url) const;
  bool operator==(const Location&) const = default;
};

// The content of a discovery document. Only the issuer has been checked.
struct Discovery {
  std::string issuer{};
  std::string keys_url{};
  std::string authorization_url{};
  std::string token_url{};
  std::string user_info_url{};  // may be empty
  std::vector<std::string> scopes{};
};

class ProviderClient {
 public:
  explicit ProviderClient(Environment env) : env_(std::move(env)) {}

  // Reads at most 256 KiB within 5 s. The response to a POST is also returned with status 400 or
  // 401, because it describes an OAuth error.
  Task<Result<std::string>> fetch(outbound::Request request, Location location);
  // Conflict if the document belongs to another issuer.
  Task<Result<Discovery>> discover(Location location);

 private:
  Environment env_;
  // By `allows_loopback`, because the address of a reused connection is not checked again.
  std::map<bool, std::unique_ptr<outbound::Client>> clients_;
};

}  // namespace predastore::iam::oidc
