#include "standby/control/demote.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "standby/origin/contacts.h"
#include "standby/store.h"
#include "telemetry/log.h"

namespace predastore::standby {
namespace {

constexpr Duration kConfirmationTimeout = 10s;
constexpr Duration kConfirmationPollInterval = 100ms;

Task<Result<void>> add_known_standbys(const MirrorContext* context, Demotion* demotion) {
  PREDA_CO_TRY(const auto contacts, co_await kContacts.list(context->meta, context->deadline()));
  for (const auto& [id, contact] : contacts) {
    if (std::ranges::count(demotion->standbys, id) == 0) demotion->standbys.push_back(id);
  }
  co_return Result<void>{};
}

Error unconfirmed_reopening(const Demotion& demotion) {
  return make_error(ErrorCode::Conflict,
                    fmt::format("standby {} has not confirmed that it still follows, and may have "
                                "been promoted. Run `predastore standby status` there, and resume "
                                "it if it is paused. If it is lost or stopped, pass --force",
                                fmt::join(demotion.awaited, ", ")));
}

}  // namespace

Task<Result<void>> demote_cluster(MirrorContext context) {
  PREDA_CO_TRY(const auto spec, co_await kSpecDocument.get(context.meta, context.deadline()));
  if (spec)
    co_return make_error(ErrorCode::Conflict,
                         "this cluster is a standby. Run the command at its source");
  PREDA_CO_TRY(const auto stored, co_await kDemotion.get(context.meta, context.deadline()));
  if (stored) co_return Result<void>{};
  Demotion demotion{std::to_string(context.env.random.next_u64()), context.now_ms()};
  PREDA_CO_CHECK(co_await add_known_standbys(&context, &demotion));
  PREDA_CO_CHECK(
      co_await replace_demotion(&context.meta, "", encode_json(demotion), context.deadline()));
  telemetry::log_info("demoted the cluster");
  co_return Result<void>{};
}

Result<void> check_no_successor(const Demotion& demotion) {
  if (demotion.successor.empty()) return {};
  return make_error(
      ErrorCode::Conflict,
      fmt::format("standby {} has announced its promotion, so both sites could accept writes. "
                  "Follow it with `predastore standby start URL`. If it is lost, pass --force",
                  demotion.successor));
}

// A standby's claim and this function replace the same document, so only one of them succeeds.
Task<Result<void>> undo_demotion(MirrorContext context, bool is_forced) {
  const std::string request = std::to_string(context.env.random.next_u64());
  const Instant until = context.env.clock.now() + kConfirmationTimeout;
  for (bool has_asked = false;; has_asked = true) {
    PREDA_CO_TRY(const auto stored,
                 co_await fetch_setting_text(&context.meta, kDemotion.key(), context.deadline()));
    PREDA_CO_TRY(auto demotion, kDemotion.decode(stored));
    if (!demotion) co_return Result<void>{};
    if (!is_forced) {
      PREDA_CO_CHECK(check_no_successor(*demotion));
    }
    if (is_forced || (demotion->reopening == request && demotion->awaited.empty())) {
      PREDA_CO_CHECK(co_await replace_demotion(&context.meta, stored, "", context.deadline()));
      telemetry::log_info("undid the demotion of the cluster");
      co_return Result<void>{};
    }
    if (!has_asked) {
      PREDA_CO_CHECK(co_await add_known_standbys(&context, &*demotion));
      demotion->reopening = request;
      demotion->awaited = demotion->standbys;
      PREDA_CO_CHECK(co_await replace_demotion(&context.meta, stored, encode_json(*demotion),
                                               context.deadline()));
    }
    if (context.env.clock.now() >= until) co_return unconfirmed_reopening(*demotion);
    co_await sleep_for(context.env.clock, kConfirmationPollInterval);
  }
}

}  // namespace predastore::standby
