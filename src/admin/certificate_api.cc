#include "admin/certificate_api.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "admin/respond.h"
#include "admin/routes.h"
#include "crypto/holder.h"
#include "meta/administration.h"
#include "model/feature_level.h"

namespace predastore::admin {

namespace json = boost::json;

namespace {

constexpr Duration kTimeout = 10s;
constexpr std::uint32_t kPage = 1000;

bool is_serial(std::string_view text) {
  return !text.empty() && text.size() <= 40 &&
         text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

}  // namespace

Instant CertificateApi::deadline() const { return env_.clock.now() + kTimeout; }

Task<void> CertificateApi::answer(http::Exchange* exchange) {
  const RouteMatch match = find_route(exchange->request().method, exchange->request().path());
  Result<std::string> done = std::string{};
  if (match.name.empty()) {
    done = co_await list();
  } else {
    std::string serial = match.name;
    std::string asker_pem = exchange->peer_certificate_pem();
    done = co_await revoke(std::move(serial), std::move(asker_pem));
  }
  if (done) {
    co_await respond_json(*exchange, 200, *std::move(done));
  } else {
    co_await refuse(*exchange, std::move(done).error());
  }
}

Task<Result<std::string>> CertificateApi::list() {
  json::array revoked;
  std::string after;
  for (;;) {
    PREDA_CO_TRY(const meta::SettingPage page,
                 co_await meta_.list_settings(meta::kRevoked, after, kPage, deadline()));
    for (const auto& [name, who] : page.settings) {
      json::object entry;
      entry["serial"] = std::string_view{name}.substr(std::string_view{meta::kRevoked}.size());
      entry["revoked_by"] = who;
      revoked.push_back(std::move(entry));
    }
    if (!page.is_truncated || page.settings.empty()) break;
    after = page.settings.back().first;
  }
  json::object body;
  body["revoked"] = std::move(revoked);
  co_return json::serialize(body);
}

// Builds of the first feature level would go on letting it in.
Task<Result<std::string>> CertificateApi::revoke(std::string serial, std::string asker_pem) {
  if (!is_serial(serial))
    co_return make_error(ErrorCode::InvalidArgument,
                         "a serial number is up to 40 hexadecimal digits, as `cert show` has it");
  PREDA_CO_TRY(const crypto::Holder asker, crypto::holder_of(asker_pem));
  if (asker.serial == serial)
    co_return make_error(ErrorCode::Conflict,
                         "that is the certificate you ask with; ask with another one");
  PREDA_CO_TRY(const auto state, co_await meta_.cluster_state(deadline()));
  if (state.feature_level < feature::kOperators)
    co_return make_error(ErrorCode::Conflict,
                         "the cluster has feature level 1, whose builds know no revocation; see "
                         "`predastore cluster set --upgrade`");
  PREDA_CO_CHECK(co_await meta_.put_setting(meta::kRevoked + serial, asker.to_text(), deadline()));
  co_return co_await list();
}

}  // namespace predastore::admin
