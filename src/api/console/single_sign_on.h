#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "access/identity/access_cache.h"
#include "admin/api/session.h"
#include "console/options.h"
#include "iam/oidc/provider_keys.h"
#include "s3/query_protocol.h"

namespace predastore::console {

inline constexpr std::string_view kMinioCallbackPath = "/oauth_callback";

// One sign-in at the provider. The browser keeps it in a cookie, so any node can finish it.
struct OidcAttempt {
  std::string verifier{};  // for PKCE; the state and the nonce are derived from it
  std::string redirect_uri{};
  std::string role{};      // empty: any role that trusts the user
  std::string provider{};  // as SingleSignOn::offered() names it

  std::string state() const;
  std::string nonce() const;
  std::string encode() const;
  static std::optional<OidcAttempt> decode(std::string_view cookie);
};

// The OpenID Connect code flow. The cluster's provider signs in a person as a user. With the node's
// own provider, STS applies the trust policies of roles. Used on the home loop.
class SingleSignOn {
 public:
  struct Grant {
    std::string role;  // empty for a user
    std::shared_ptr<const meta::pb::SessionToken> session;
  };

  SingleSignOn(Environment env, access::AccessCache& identities,
               std::optional<OidcOptions> for_roles);

  // `state` is null if it is unknown.
  std::vector<admin::api::SignInProvider> offered(const access::AccessState* state) const;
  // Where the browser signs in. NotFound if the provider is not offered.
  Task<Result<std::string>> authorization_url(OidcAttempt attempt);
  // The user, or the roles that the person may assume. Unauthorized if the sign-in is invalid.
  Task<Result<std::vector<Grant>>> redeem(OidcAttempt attempt, std::string code,
                                          access::RequestContext context);

 private:
  struct Flow;
  struct Discovered {
    iam::oidc::Location location{};
    iam::oidc::Discovery document{};
    Instant until{};
  };

  Task<Result<Flow>> prepare(OidcAttempt attempt);
  Task<Result<void>> discover(Flow* flow);
  Task<Result<std::string>> download(const Flow* flow, outbound::Request request);
  Task<Result<void>> fetch_tokens(Flow* flow, std::string code);
  Task<Result<void>> fetch_user_info(Flow* flow);
  Task<Result<std::vector<Grant>>> grant_user(const Flow* flow);
  Task<Result<std::vector<Grant>>> grant_roles(const Flow* flow, access::RequestContext context);
  Task<Result<Grant>> assume(const access::Record* role, s3::QueryRequest request);

  Environment env_;
  access::AccessCache& identities_;
  std::optional<OidcOptions> for_roles_;
  iam::oidc::ProviderKeys provider_keys_;
  s3::QueryService sts_;
  std::map<std::string, Discovered> discovered_;  // by the id of an offered provider
  std::size_t download_count_ = 0;
  iam::oidc::ProviderClient client_{env_};
};

}  // namespace predastore::console
