#include "features/notifications/startup.h"

#include "admin/targets/minio_target.h"
#include "admin/targets/target_plan.h"
#include "events/target_checks.h"
#include "telemetry/log.h"

namespace predastore::features {
namespace {

constexpr Duration kMinioTargetTimeout = 3s;

// Earlier releases ignored the variables for NATS, and advised adding a JetStream target instead.
// Plain NATS, the default of the variables, would lose its events while the stream is unavailable.
void keep_jetstream(const events::Target& stored, std::string& url) {
  constexpr std::string_view kPlain = "jetstream=off";
  if (stored.type != events::TargetType::nats || !url.ends_with(kPlain) ||
      stored.url.find(kPlain) != std::string::npos)
    return;
  url.resize(url.size() - kPlain.size() - 1);
  telemetry::log_warn("kept JetStream for a target from MinIO variables",
                      {{"target", stored.name},
                       {"advice",
                        "set the JETSTREAM variable to on. For plain NATS, add jetstream=off to "
                        "the URL with `predastore target set`"}});
}

Task<Result<void>> store_minio_target(const Environment& env, meta::SettingsService& meta,
                                      const access::AccessState& state,
                                      const std::string& minio_name, api::TargetSettings settings,
                                      bool is_file_unread) {
  const Instant deadline = env.clock.now() + kMinioTargetTimeout;
  PREDA_CO_TRY(const auto url, events::parse_target_url(settings.url.value_or("")));
  admin::TargetPlan plan{env, meta};
  PREDA_CO_CHECK(co_await plan.load(deadline));
  const auto type_of = [&plan](const std::string& each) {
    const events::Target* found = plan.find(each);
    return found == nullptr ? std::string_view{} : events::name_of(found->type);
  };
  const std::string_view type = events::name_of(url.type);
  const std::string name = admin::stored_target_name(minio_name, type, type_of);
  if (const events::Target* stored = plan.find(name)) {
    if (is_file_unread) {
      telemetry::log_warn(
          "ignored MinIO variables for a target that the invalid apply file may declare",
          {{"target", name}});
      co_return Result<void>{};
    }
    PREDA_CO_TRY(const auto before, events::parse_target_url(stored->url));
    // Credentials belong to their host. Rejecting the change would keep events going there.
    if (url.recipients != before.recipients) {
      if (!settings.token) settings.token.emplace();
      if (!url.user && !settings.user) settings.user.emplace();
      if (!url.password && !settings.password) settings.password.emplace();
    }
    if (settings.url) keep_jetstream(*stored, *settings.url);
  }
  PREDA_CO_CHECK(plan.put(name, settings, state, state.first_account().id));
  PREDA_CO_CHECK(co_await plan.store(deadline));
  const std::string arn = fmt::format("arn:minio:sqs::{}:{}", minio_name, type);
  telemetry::log_info("defined a target from MinIO variables", {{"arn", arn}, {"target", name}});
  co_return Result<void>{};
}

}  // namespace

Task<Result<void>> store_minio_targets(Environment env, meta::SettingsService* meta,
                                       access::AccessStatePtr state,
                                       const node::StartupOptions* startup) {
  const bool is_file_unread = startup->apply_file && !startup->apply_file->read_error.empty();
  for (const auto& entry : *startup->minio.webhooks->targets) {
    const std::string& name = entry.first;
    Result<void> stored =
        co_await store_minio_target(env, *meta, *state, name, entry.second, is_file_unread);
    if (stored) continue;
    if (admin::is_transient(stored.error())) co_return stored;
    telemetry::log_error("failed to store a target from MinIO variables",
                         {{"target", name}, {"error", stored.error().detail}});
  }
  co_return Result<void>{};
}

}  // namespace predastore::features
