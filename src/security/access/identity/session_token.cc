#include "access/identity/session_token.h"

#include <fmt/format.h>

#include <utility>

#include "access/rules/keys.h"
#include "access/rules/sign_on.h"
#include "base/codec.h"
#include "base/text.h"
#include "crypto/sealed.h"
#include "digest/hash.h"
#include "env/utc.h"

namespace predastore::access {
namespace {

constexpr std::uint8_t kTokenVersion = 1;
constexpr std::size_t kTokenKeyLength = 43;  // 256 bits
constexpr std::chrono::milliseconds kTokenKeyUse = 24h;

const pb::TokenKey* newest_token_key(const AccessState& state) {
  const pb::TokenKey* newest = nullptr;
  for (const Record* record : state.list(records::kTokenKeys)) {
    const pb::TokenKey& key = record->stored.token_key();
    if (newest == nullptr || key.created_ms() > newest->created_ms()) newest = &key;
  }
  return newest;
}

// Each session has a separate encryption key, so nonce collisions do not limit a token key's use.
std::string sealing_key(const pb::TokenKey& key, std::string_view key_id) {
  return digest::hmac_sha256(key.secret(), fmt::format("token {}", key_id));
}

crypto::Secret session_secret(const pb::TokenKey& key, std::string_view key_id) {
  const std::string bytes = digest::hmac_sha256(key.secret(), fmt::format("secret {}", key_id));
  return crypto::Secret{to_hex(as_bytes(bytes)).substr(0, 40)};
}

}  // namespace

std::chrono::seconds longest_session(const AccessState& state) {
  if (state.options().has_minio_profile) return 7 * 24h;
  return kSessionMax;
}

Result<TemporaryCredentials> issue_token(const AccessState& state, const pb::SessionToken& session,
                                         std::string_view key_id_prefix) {
  const pb::TokenKey* key = newest_token_key(state);
  if (key == nullptr) return make_error(ErrorCode::Unavailable, "the cluster has no token key");
  PREDA_TRY(const std::string id, generate_key_id(key_id_prefix));
  PREDA_TRY(const auto sealed, crypto::seal(sealing_key(*key, id), session.SerializeAsString()));
  Encoder encoder;
  encoder.le(kTokenVersion).le(key->id()).raw(as_bytes(sealed));
  std::string token = to_base64(as_bytes(encoder.str()));
  if (token.size() > kTokenMaxBytes)
    return make_error(ErrorCode::NoSpace,
                      "the session token exceeds 4 KiB. Use a shorter session policy, or fewer "
                      "tags and claims");
  return TemporaryCredentials{id, session_secret(*key, id), std::move(token)};
}

std::optional<OpenedToken> open_token(const AccessState& state, std::string_view key_id,
                                      std::string_view token) {
  if (token.size() > kTokenMaxBytes) return std::nullopt;
  const std::string bytes = from_base64(token).value_or("");
  Decoder decoder{as_bytes(bytes)};
  const auto version = decoder.le<std::uint8_t>();
  const Record* record = state.find(records::token_key_name(decoder.le<std::uint64_t>()));
  if (!decoder.ok() || version != kTokenVersion || record == nullptr) return std::nullopt;
  const pb::TokenKey& key = record->stored.token_key();
  const auto text = crypto::unseal(sealing_key(key, key_id), as_text(decoder.rest()));
  pb::SessionToken session;
  if (!text || !session.ParseFromString(*text)) return std::nullopt;
  return OpenedToken{std::move(session), session_secret(key, key_id)};
}

bool needs_token_key(const AccessState& state, std::int64_t now_ms) {
  const pb::TokenKey* key = newest_token_key(state);
  return key == nullptr || now_ms - key->created_ms() >= kTokenKeyUse.count();
}

Result<void> rotate_token_keys(Transaction& transaction) {
  const std::int64_t now_ms = transaction.now_ms();
  if (!needs_token_key(transaction.state(), now_ms)) return {};
  // A person can create a link for a week at the end of a console session.
  const std::chrono::seconds longest = find_sign_on(transaction.state()) != nullptr
                                           ? kConsoleSessionMax + 7 * 24h
                                           : longest_session(transaction.state());
  // With an hour for clock differences.
  const std::chrono::milliseconds life = kTokenKeyUse + longest + 1h;
  for (const Record* record : transaction.state().list(records::kTokenKeys)) {
    if (now_ms - record->stored.token_key().created_ms() > life.count()) transaction.erase(*record);
  }
  PREDA_TRY(const crypto::Secret secret, crypto::random_secret_text(kTokenKeyLength));
  pb::AccessRecord stored;
  pb::TokenKey& key = *stored.mutable_token_key();
  key.set_id(transaction.generator().next_u64());
  key.set_secret(std::string{secret.reveal()});
  key.set_created_ms(now_ms);
  PREDA_CHECK(transaction.put(std::move(stored)));
  return {};
}

std::string policy_date(std::int64_t time_ms) {
  const std::string text = utc_text(WallTime{std::chrono::milliseconds{time_ms}});
  return fmt::format("{}T{}.{:03}Z", text.substr(0, 10), text.substr(11), time_ms % 1000);
}

}  // namespace predastore::access
