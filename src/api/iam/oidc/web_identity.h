#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "access/rules/lists.h"
#include "iam/oidc/jwt.h"

namespace predastore::iam::oidc {

// A condition key, such as "login.example.com:groups". The names of nested claims have dots.
struct Claim {
  std::string key;  // in lower case
  std::vector<std::string> values;
  bool is_standard;  // kept in every session
};

// The content of a verified token.
struct WebIdentity {
  std::string provider_id{};
  std::string provider_arn{};
  std::string subject{};
  std::string audience{};
  std::vector<Claim> claims{};
  access::NamedTexts tags{};
  std::vector<std::string> transitive_tags{};
  std::string user_id{};  // set if the token has signed in a person, who needs no role
};

// The account's provider whose URL is exactly the token's issuer, or InvalidArgument.
Result<const access::Record*> provider_of(const access::AccessState& state,
                                          std::string_view account, const Jwt& token);

// Checks signature, audience and validity period. TimedOut if the token has expired, otherwise
// InvalidArgument. `user_info` is the provider's UserInfo response, or empty.
Result<WebIdentity> verify_token(const Jwt& token, const access::Record& provider,
                                 const KeySet& keys, std::int64_t now_ms,
                                 std::string_view user_info);
// Likewise, for the client of single sign-on. Returns the claims of both sources.
Result<boost::json::object> verify_person_token(const Jwt& token, const access::Record& provider,
                                                const KeySet& keys, std::int64_t now_ms,
                                                std::string_view user_info);

}  // namespace predastore::iam::oidc
