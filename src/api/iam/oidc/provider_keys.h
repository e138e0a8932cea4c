#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "env/environment.h"
#include "env/sync.h"
#include "iam/oidc/fetch.h"

namespace predastore::iam::oidc {

struct Jwt;
struct SigningKey;
using KeySetPtr = std::shared_ptr<const std::vector<SigningKey>>;

// Discovers and caches the signing keys of identity providers. One per node, used on one loop.
class ProviderKeys {
 public:
  explicit ProviderKeys(Environment env) : env_(env), client_(env), fetched_(env.clock) {}

  // Keys are renewed hourly, and at most once a minute if `token` names an unknown one. While the
  // provider is unreachable they stay valid for 24 h; then the result is Unavailable.
  // InvalidArgument if `token` names another issuer.
  Task<Result<KeySetPtr>> keys_for(Location location, const Jwt& token, Instant deadline);

  const Executor& home() const { return env_.executor; }  // any thread

 private:
  struct Entry {
    KeySetPtr keys{};
    std::string issuer{};
    Instant fetched_at{};
    Instant retry_at{};
    bool is_fetching = false;
  };
  Task<void> renew(const Location& location, Entry& entry);

  Environment env_;
  ProviderClient client_;
  std::map<std::string, std::shared_ptr<Entry>> entries_;  // by all fields of the location
  std::size_t fetch_count_ = 0;
  Signal fetched_;
};

}  // namespace predastore::iam::oidc
