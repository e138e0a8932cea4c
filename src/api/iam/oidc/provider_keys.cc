#include "iam/oidc/provider_keys.h"

#include <utility>

#include "iam/oidc/jwt.h"
#include "telemetry/log.h"

namespace predastore::iam::oidc {
namespace {

constexpr std::size_t kFetchesMax = 4;
constexpr Duration kRenewAfter = 1h;
constexpr Duration kKeysLifetime = 24h;
constexpr Duration kRenewIntervalMin = 1min;
constexpr Duration kRetryWithoutKeys = 5s;

Task<Result<KeySet>> discover_keys(ProviderClient& client, const Location& location,
                                   std::string& issuer) {
  PREDA_CO_TRY(const Discovery found, co_await client.discover(location));
  issuer = found.issuer;
  outbound::Request request{"GET", found.keys_url};
  PREDA_CO_TRY(const auto keys, co_await client.fetch(std::move(request), location));
  co_return parse_key_set(keys);
}

}  // namespace

Task<Result<KeySetPtr>> ProviderKeys::keys_for(Location location, const Jwt& token,
                                               Instant deadline) {
  std::shared_ptr<Entry>& slot = entries_[(location.allows_loopback ? "+" : "-") + location.issuer +
                                          " " + location.discovery_url];
  if (slot == nullptr) slot = std::make_shared<Entry>();
  const std::shared_ptr<Entry> entry = slot;
  for (bool has_time = true; has_time;) {
    const Instant now = env_.clock.now();
    if (now >= entry->fetched_at + kKeysLifetime) entry->keys.reset();
    const bool has_key = entry->keys != nullptr && has_key_for(*entry->keys, token) &&
                         string_member(token.claims, "iss") == entry->issuer;
    if (now < entry->retry_at || (has_key && now < entry->fetched_at + kRenewAfter)) break;
    if (!entry->is_fetching && fetch_count_ < kFetchesMax) {
      co_await renew(location, *entry);
      break;
    }
    if (has_key) break;
    has_time = co_await fetched_.wait_until(deadline);
  }
  if (entry->keys != nullptr && string_member(token.claims, "iss") != entry->issuer)
    co_return make_error(ErrorCode::InvalidArgument, "the token's issuer is not " + entry->issuer);
  if (entry->keys != nullptr) co_return entry->keys;
  // The caller is anonymous, so the cause is only logged.
  co_return make_error(ErrorCode::Unavailable, "failed to download the signing keys of " +
                                                   location.name() +
                                                   ". The node's log has the cause");
}

Task<void> ProviderKeys::renew(const Location& location, Entry& entry) {
  entry.is_fetching = true;
  ++fetch_count_;
  std::string issuer;
  Result<KeySet> keys = co_await discover_keys(client_, location, issuer);
  --fetch_count_;
  entry.is_fetching = false;
  fetched_.notify_all();

  const Instant now = env_.clock.now();
  if (keys) {
    entry.keys = std::make_shared<const KeySet>(*std::move(keys));
    entry.issuer = std::move(issuer);
    entry.fetched_at = now;
  } else {
    telemetry::log_warn("failed to download the keys of an identity provider",
                        {{"issuer", location.name()}, {"error", keys.error().detail}});
  }
  entry.retry_at = now + (entry.keys != nullptr ? kRenewIntervalMin : kRetryWithoutKeys);
  std::erase_if(entries_, [now](const auto& each) {
    return each.second.use_count() == 1 && now >= each.second->retry_at + kKeysLifetime;
  });
}

}  // namespace predastore::iam::oidc
