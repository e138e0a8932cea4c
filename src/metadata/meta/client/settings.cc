#include <utility>

#include "meta/client/requests.h"
#include "meta/client/write_contexts.h"
#include "meta/settings_service.h"
#include "meta/state/records.h"

namespace predastore::meta {

Task<Result<void>> SettingsService::set_cluster_options(ClusterOptions options, Instant deadline) {
  contexts_->forget_all();
  pb::SetClusterOptions request;
  request.set_has_compression(options.compression.has_value());
  if (options.compression)
    request.set_compression(static_cast<std::uint32_t>(*options.compression));
  request.set_has_sweep(options.is_sweep_off.has_value());
  request.set_is_sweep_off(options.is_sweep_off.value_or(false));
  request.set_has_heal(options.is_heal_paused.has_value());
  request.set_is_heal_paused(options.is_heal_paused.value_or(false));
  request.set_has_inline(options.inline_max_bytes.has_value());
  request.set_inline_max_bytes(options.inline_max_bytes.value_or(0));
  return submit(std::move(request), deadline);
}

Task<Result<void>> SettingsService::put_setting(std::string name, std::string value,
                                                Instant deadline) {
  pb::PutSetting request;
  request.set_name(name);
  request.set_value(value);
  return submit(std::move(request), deadline);
}

Task<Result<std::optional<std::string>>> SettingsService::get_setting(std::string name,
                                                                      Instant deadline) {
  pb::GetSetting request;
  request.set_name(name);
  PREDA_CO_TRY(const auto found, co_await fetch(std::move(request), deadline));
  std::optional<std::string> value;
  if (found.is_set()) value = found.value();
  co_return value;
}

Task<Result<void>> SettingsService::change_setting(SettingChange change, Instant deadline) {
  pb::ChangeSetting request;
  request.set_name(change.name);
  request.set_has_expected(change.expected.has_value());
  if (change.expected) request.set_expected(*change.expected);
  request.set_has_value(change.value.has_value());
  if (change.value) request.set_value(*change.value);
  if (change.guard) {
    request.mutable_guard()->set_key(change.guard->first);
    request.mutable_guard()->set_value(change.guard->second);
  }
  return submit(std::move(request), deadline);
}

Task<Result<SettingPage>> SettingsService::list_settings(std::string prefix, std::string after,
                                                         std::uint32_t max_entries,
                                                         Instant deadline) {
  pb::ListSettings request;
  request.set_prefix(prefix);
  request.set_after(after);
  request.set_max_entries(max_entries);
  PREDA_CO_TRY(const auto found, co_await fetch(std::move(request), deadline));
  SettingPage page;
  for (const pb::Pair& setting : found.settings())
    page.settings.emplace_back(setting.key(), setting.value());
  page.is_truncated = found.is_truncated();
  co_return page;
}

}  // namespace predastore::meta
