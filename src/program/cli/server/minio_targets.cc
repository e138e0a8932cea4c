#include "cli/server/minio_targets.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "admin/api/access.h"
#include "admin/targets/minio_target.h"
#include "admin/targets/target_plan.h"
#include "base/parse.h"
#include "cli/access/inputs.h"
#include "telemetry/log.h"

namespace predastore::cli {
namespace {

std::string notify_variable(const admin::MinioTargetType& type, std::string_view key) {
  std::string name = fmt::format("MINIO_NOTIFY_{}_{}", type.name, key);
  for (char& c : name) {
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  return name;
}

// The variables of one target. Their suffix is _NAME, or empty for the target "_".
class TargetVariables {
 public:
  TargetVariables(Variables& variables, const admin::MinioTargetType& type, std::string suffix)
      : variables_(variables), type_(type), suffix_(std::move(suffix)) {}

  std::string target_name() const { return suffix_.empty() ? "_" : suffix_.substr(1); }

  // No value if the target is disabled.
  Result<std::optional<admin::api::TargetSettings>> load() {
    const auto is_enabled = admin::parse_minio_switch(variables_.get(name_for("enable")));
    if (!is_enabled.has_value()) return NamedValue{name_for("enable")}.invalid("must be on or off");
    if (!*is_enabled) return std::optional<admin::api::TargetSettings>{};
    admin::MinioValues values;
    for (const std::string& key : type_.keys()) {
      PREDA_TRY(const Value value,
                list_contains(type_.files, ' ', key) ? load_pem(key) : load_value(key));
      if (value) values[key] = *value;
    }
    const NamedValue all{name_for("*")};
    const auto settings = admin::translate_minio_target(type_, values);
    if (!settings) return all.invalid(settings.error().detail);
    if (const auto valid = admin::with_settings({.name = target_name()}, *settings); !valid)
      return all.invalid(valid.error().detail);
    return std::optional{*settings};
  }

 private:
  using Value = std::optional<std::string>;

  std::string name_for(std::string_view key) const { return notify_variable(type_, key) + suffix_; }

  Result<Value> load_value(std::string_view key) {
    NamedValue value{name_for(key), variables_.get(name_for(key))};
    // _FILE can also be the end of another target's name.
    if (variables_.get(name_for("enable") + "_FILE").empty()) {
      PREDA_TRY(value, variables_.load({name_for(key).c_str()}));
    }
    return value.text.empty() ? Value{} : Value{value.text};
  }

  Result<Value> load_pem(std::string_view key) {
    const NamedValue path{name_for(key), variables_.get(name_for(key))};
    if (path.text.empty()) return Value{};
    // The error omits the value, which may be the key itself.
    const auto text = load_input(path.text == "-" ? "./-" : path.text);
    if (!text || text->empty()) return path.invalid("must be the path of a readable PEM file");
    return Value{*text};
  }

  Variables& variables_;
  const admin::MinioTargetType& type_;
  std::string suffix_;
};

bool declares_target(const admin::api::Manifest* manifest, const std::string& name) {
  return manifest != nullptr && manifest->targets &&
         std::ranges::any_of(*manifest->targets,
                             [&](const auto& entry) { return entry.first == name; });
}

void explain_unused_variables(Variables& variables, std::string_view prefix, const char* advice) {
  const std::vector<std::string> names = variables.discard(prefix);
  if (names.empty()) return;
  telemetry::log_warn("ignored MinIO notification variables",
                      {{"names", fmt::format("{}", fmt::join(names, ", "))}, {"advice", advice}});
}

}  // namespace

void load_minio_targets(Variables& variables, node::StartupOptions& startup) {
  admin::api::Manifest manifest;
  auto& targets = manifest.targets.emplace();
  for (const admin::MinioTargetType& type : admin::minio_target_types()) {
    for (const std::string& suffix : variables.suffixes_of(notify_variable(type, "enable"))) {
      if (!suffix.empty() && !suffix.starts_with('_')) continue;
      TargetVariables target{variables, type, suffix};
      const std::string name = target.target_name();
      auto settings = target.load();
      if (settings && *settings && declares_target(startup.manifest.get(), name))
        settings = NamedValue{"target " + name}.invalid("the apply file declares it too");
      if (!settings)
        telemetry::log_warn("ignored an invalid MinIO setting",
                            {{"reason", settings.error().detail}});
      else if (*settings)
        targets.emplace_back(name, **settings);
    }
    explain_unused_variables(
        variables, notify_variable(type, ""),
        "check the spelling, and that the ENABLE variable with the same suffix is on. Only "
        "`predastore target rm` removes an existing target");
  }
  explain_unused_variables(variables, "MINIO_NOTIFY_",
                           "this type is not supported. Use a webhook, Kafka, NATS, AMQP or Redis");
  if (!targets.empty())
    startup.minio.webhooks = std::make_shared<const admin::api::Manifest>(std::move(manifest));
}

}  // namespace predastore::cli
