#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "access/identity/access_cache.h"
#include "env/periodic_task.h"

namespace predastore::meta {
class SettingsService;
}

namespace predastore::console {

// A valid session. Immutable; any thread.
struct Session {
  std::string id{};
  std::string csrf_token{};
  std::int64_t expires_ms = 0;
  access::IdentityPtr identity{};  // that of the access key, or a session of single sign-on
  std::string security_token{};    // of such a session
  access::AccessStatePtr state{};
};

// Issues, verifies and ends sessions. A cookie holds an STS session token whose secret key never
// leaves the server, so only a sign-out writes to the metadata. Used on the home loop.
//
// The periodic task deletes expired sign-outs, and renews the view for a metadata outage.
class SessionStore final : public PeriodicTask {
 public:
  // While the metadata is unavailable: fail, or use the last known identities and sign-outs.
  enum class Staleness : std::uint8_t { reject, accept };

  SessionStore(Clock& clock, meta::SettingsService& meta, access::AccessCache& identities);

  // Unavailable without the metadata.
  Task<Result<access::AccessStatePtr>> current_state(Duration timeout);
  // Returns the cookie's value.
  Task<Result<std::string>> issue(meta::pb::SessionToken token);
  // Nullopt if the cookie is invalid, or its session has expired or ended.
  Task<Result<std::optional<Session>>> find(std::string cookie, Staleness staleness);
  // All nodes reject the session within a second.
  Task<Result<void>> end(Session session);

  // Null before the first read.
  const access::AccessState* known_state() const { return state_.get(); }
  // As of the last request, so that it remains known during an outage.
  const std::optional<std::string>& cluster_name() const { return cluster_name_; }

 private:
  Task<Result<void>> run_once() override;
  Task<Result<void>> refresh(Instant deadline);
  Task<Result<void>> read_view(Instant deadline);
  Task<Result<std::optional<Session>>> verify(std::string id, std::string token, Instant deadline);
  std::optional<Session> resolve(const std::string& id, const std::string& token) const;
  std::int64_t now_ms() const { return time_.wall_now().time_since_epoch().count(); }

  Clock& time_;
  meta::SettingsService& meta_;
  access::AccessCache& identities_;
  std::optional<std::string> cluster_name_;
  access::AccessStatePtr state_;
  std::set<std::string> ended_;  // the first page of the sign-outs
  bool has_more_ended_ = false;
  Instant valid_until_{};
  std::uint64_t ended_here_count_ = 0;
  bool is_refreshing_ = false;
  bool is_unavailable_ = false;
  Signal refreshed_;
};

}  // namespace predastore::console
