#include <utility>

#include "meta/service/replicated_settings.h"
#include "meta/state/records.h"

namespace predastore::meta {

Task<Result<void>> ReplicatedSettings::set_cluster_options(ClusterOptions options,
                                                           Instant deadline) {
  contexts_.forget_all();
  pb::Command command;
  pb::SetClusterOptions* message = command.mutable_set_cluster_options();
  message->set_has_compression(options.compression.has_value());
  if (options.compression)
    message->set_compression(static_cast<std::uint32_t>(*options.compression));
  message->set_has_sweep(options.is_sweep_off.has_value());
  message->set_is_sweep_off(options.is_sweep_off.value_or(false));
  message->set_has_heal(options.is_heal_paused.has_value());
  message->set_is_heal_paused(options.is_heal_paused.value_or(false));
  message->set_has_inline(options.inline_max_bytes.has_value());
  message->set_inline_max_bytes(options.inline_max_bytes.value_or(0));
  co_return co_await proposer_.execute(std::move(command), deadline);
}

Task<Result<void>> ReplicatedSettings::put_setting(std::string name, std::string value,
                                                   Instant deadline) {
  pb::Command command;
  command.mutable_put_setting()->set_name(name);
  command.mutable_put_setting()->set_value(value);
  co_return co_await proposer_.execute(std::move(command), deadline);
}

Task<Result<std::optional<std::string>>> ReplicatedSettings::get_setting(std::string name,
                                                                         Instant deadline) {
  pb::Query query;
  query.mutable_setting()->set_name(name);
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  std::optional<std::string> value;
  if (answer.setting().is_set()) value = answer.setting().value();
  co_return value;
}

Task<Result<void>> ReplicatedSettings::change_setting(SettingChange change, Instant deadline) {
  pb::Command command;
  pb::ChangeSetting* message = command.mutable_change_setting();
  message->set_name(change.name);
  message->set_has_expected(change.expected.has_value());
  if (change.expected) message->set_expected(*change.expected);
  message->set_has_value(change.value.has_value());
  if (change.value) message->set_value(*change.value);
  co_return co_await proposer_.execute(std::move(command), deadline);
}

Task<Result<SettingPage>> ReplicatedSettings::list_settings(std::string prefix, std::string after,
                                                            std::uint32_t max_entries,
                                                            Instant deadline) {
  pb::Query query;
  query.mutable_list_settings()->set_prefix(prefix);
  query.mutable_list_settings()->set_after(after);
  query.mutable_list_settings()->set_max_entries(max_entries);
  PREDA_CO_TRY(const pb::QueryAnswer answer, co_await queries_.query(std::move(query), deadline));
  SettingPage page;
  for (const pb::Pair& setting : answer.setting_page().settings())
    page.settings.emplace_back(setting.key(), setting.value());
  page.is_truncated = answer.setting_page().is_truncated();
  co_return page;
}

}  // namespace predastore::meta
