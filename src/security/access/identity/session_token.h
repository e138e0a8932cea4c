#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "access/identity/transaction.h"
#include "crypto/secret.h"

// Temporary credentials. The token carries the encrypted session, so nothing is stored per session.
// See docs/internals/formats/access.md.
namespace predastore::access {

inline constexpr std::size_t kTokenMaxBytes = 4096;
inline constexpr std::chrono::seconds kSessionMax = 36h;
inline constexpr std::chrono::seconds kConsoleSessionMax = 12h;
// kSessionMax, or 7 days under the MinIO profile.
std::chrono::seconds longest_session(const AccessState& state);

struct TemporaryCredentials {
  std::string key_id;
  crypto::Secret secret;
  std::string token;
};
// NoSpace above kTokenMaxBytes. The state must have a token key.
Result<TemporaryCredentials> issue_token(const AccessState& state, const pb::SessionToken& session,
                                         std::string_view key_id_prefix = "ASIA");

struct OpenedToken {
  pb::SessionToken session;
  crypto::Secret secret;
};
// Nullopt unless this cluster issued the token for this key id. Does not check the expiry.
std::optional<OpenedToken> open_token(const AccessState& state, std::string_view key_id,
                                      std::string_view token);

// Whether the newest token key is missing or a day old.
bool needs_token_key(const AccessState& state, std::int64_t now_ms);
// Adds a token key if one is needed, and deletes those that no valid session can use.
Result<void> rotate_token_keys(Transaction& transaction);

// A time as conditions on aws:TokenIssueTime read it: 2026-01-31T12:00:00.000Z.
std::string policy_date(std::int64_t time_ms);

}  // namespace predastore::access
