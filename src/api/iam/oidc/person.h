#pragma once

#include <cstdint>
#include <string>

#include "access/identity/access_cache.h"
#include "access/rules/sign_on.h"
#include "iam/oidc/jwt.h"

namespace predastore::iam::oidc {

enum class TokenSource : std::uint8_t {
  code_flow,  // fresh, and completed by UserInfo
  client,     // possibly old, and possibly without the claims of UserInfo
};

// What the claims of an ID token lack, and UserInfo might have.
enum class Lacking : std::uint8_t { nothing, name, grants };
Lacking find_lacking(const boost::json::object& claims, const access::pb::SignOn& settings);

// Unauthorized if the claims cannot tell which groups the person has.
Result<access::PersonClaims> read_person(const boost::json::object& claims,
                                         const access::Entity& provider, TokenSource source);
// Returns the user's id. Unauthorized if the person has no access.
Task<Result<std::string>> commit_sign_in(access::AccessCache* identities,
                                         access::PersonClaims claims, Instant deadline);

}  // namespace predastore::iam::oidc
