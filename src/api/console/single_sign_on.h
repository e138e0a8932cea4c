#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "access/identity/access_cache.h"
#include "console/options.h"
#include "iam/oidc/provider_keys.h"
#include "s3/query_protocol.h"

namespace predastore::console {

// One sign-in at the provider. The browser keeps it in a cookie, so any node can finish it.
struct OidcAttempt {
  std::string verifier{};  // for PKCE; the state and the nonce are derived from it
  std::string redirect_uri{};
  std::string role{};  // empty: any role that trusts the user

  std::string state() const;
  std::string nonce() const;
  std::string encode() const;
  static std::optional<OidcAttempt> decode(std::string_view cookie);
};

// The OpenID Connect code flow. STS verifies the ID token and applies the roles' trust policies.
// Used on the home loop.
class SingleSignOn {
 public:
  struct Grant {
    std::string role;
    std::shared_ptr<const meta::pb::SessionToken> session;
  };

  SingleSignOn(Environment env, access::AccessCache& identities, OidcOptions options);

  // Where the browser signs in.
  Task<Result<std::string>> authorization_url(OidcAttempt attempt);
  // The roles that the user may assume, at least one. Unauthorized if the sign-in is invalid.
  Task<Result<std::vector<Grant>>> redeem(OidcAttempt attempt, std::string code,
                                          access::RequestContext context);

 private:
  struct Endpoints {
    std::string authorization;
    std::string token;
  };

  Task<Result<std::string>> download(outbound::Request request);
  Task<Result<Endpoints>> discover();
  Task<Result<std::string>> fetch_id_token(OidcAttempt attempt, std::string code);
  Result<std::vector<const access::Record*>> find_roles(const access::AccessState& state) const;
  Task<Result<Grant>> assume(const access::Record* role, s3::QueryRequest request);

  Environment env_;
  access::AccessCache& identities_;
  OidcOptions options_;
  iam::oidc::ProviderKeys provider_keys_;
  s3::QueryService sts_;
  Endpoints endpoints_;
  Instant rediscover_at_{};
  std::size_t download_count_ = 0;
  iam::oidc::ProviderClient client_{env_};
};

}  // namespace predastore::console
