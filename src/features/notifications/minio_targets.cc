#include "features/notifications/minio_targets.h"

#include "admin/targets/target_plan.h"
#include "telemetry/log.h"

namespace predastore::features {
namespace {

constexpr Duration kMinioTargetTimeout = 3s;

class DeferredTargets final : public PeriodicTask {
 public:
  explicit DeferredTargets(const Host& host)
      : PeriodicTask(host.env.clock, {"MinIO webhook variables", 1s, true}), host_(host) {}

 private:
  Task<Result<void>> run_once() override {
    const Instant deadline = host_.env.clock.now() + kMinioTargetTimeout;
    PREDA_CO_TRY(const bool is_supported,
                 co_await host_.meta.has_reached(feature::kChangeFeed, deadline));
    if (!is_supported) {
      is_deferred_ = true;
      co_return Result<void>{};
    }
    if (is_deferred_) {
      PREDA_CO_TRY(const auto state, co_await host_.identities.latest(deadline));
      const api::Manifest* declared = host_.options.config.startup.minio.webhooks.get();
      PREDA_CO_CHECK(co_await store_minio_targets(host_.env, &host_.meta, state, declared));
    }
    stop();
    co_return Result<void>{};
  }

  const Host& host_;
  bool is_deferred_ = false;
};

Task<Result<void>> store_minio_target(const Environment& env, meta::SettingsService& meta,
                                      const access::AccessState& state, const std::string& name,
                                      const api::TargetSettings& settings) {
  const Instant deadline = env.clock.now() + kMinioTargetTimeout;
  admin::TargetPlan plan{env, meta};
  PREDA_CO_CHECK(co_await plan.load(deadline));
  PREDA_CO_CHECK(plan.put(name, settings, state, state.first_account().id));
  co_return co_await plan.store(deadline);
}

}  // namespace

Task<Result<void>> store_minio_targets(Environment env, meta::SettingsService* meta,
                                       access::AccessStatePtr state,
                                       const api::Manifest* declared) {
  for (const auto& entry : *declared->targets) {
    const std::string& name = entry.first;
    Result<void> stored = co_await store_minio_target(env, *meta, *state, name, entry.second);
    if (stored) {
      telemetry::log_info("defined a target from MinIO variables",
                          {{"arn", "arn:minio:sqs::" + name + ":webhook"}});
    } else if (stored.error().code == ErrorCode::Unsupported) {
      telemetry::log_warn("deferred a target from MinIO variables until the upgrade has finished",
                          {{"target", name}});
    } else if (admin::is_transient(stored.error())) {
      co_return stored;
    } else {
      telemetry::log_error("failed to store a target from MinIO variables",
                           {{"target", name}, {"error", stored.error().detail}});
    }
  }
  co_return Result<void>{};
}

void attach_minio_targets(Registry& registry, const Host& host) {
  if (host.options.config.startup.minio.webhooks != nullptr)
    registry.task(registry.create<DeferredTargets>(host));
}

}  // namespace predastore::features
