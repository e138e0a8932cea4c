#include "cli/server/minio_webhooks.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "admin/api/access.h"
#include "admin/targets/target_plan.h"
#include "base/parse.h"
#include "cli/access/inputs.h"
#include "http/message.h"
#include "telemetry/log.h"

namespace predastore::cli {
namespace {

// The variables of one target. Their suffix is _NAME, or empty for the target "_".
class WebhookVariables {
 public:
  WebhookVariables(Variables& variables, std::string suffix)
      : variables_(variables), suffix_(std::move(suffix)) {}

  std::string target_name() const { return suffix_.empty() ? "_" : suffix_.substr(1); }

  // No value if the target is disabled.
  Result<std::optional<admin::api::TargetSettings>> load() {
    std::optional<admin::api::TargetSettings> settings;
    const NamedValue enable{name_for("ENABLE"), http::to_lower(variables_.get(name_for("ENABLE")))};
    if (enable.text.empty() || list_contains("off false f 0 disabled", ' ', enable.text))
      return settings;
    if (!list_contains("on true t 1 enabled", ' ', enable.text))
      return enable.invalid("must be on or off");
    // The metadata stores the backlog.
    for (const char* key : {"QUEUE_DIR", "QUEUE_LIMIT", "COMMENT"}) variables_.get(name_for(key));
    settings.emplace().format = "minio";
    PREDA_TRY(settings->url, load_value("ENDPOINT"));
    PREDA_TRY(settings->token, load_value("AUTH_TOKEN"));
    PREDA_TRY(settings->client_cert, load_pem("CLIENT_CERT"));
    PREDA_TRY(settings->client_key, load_pem("CLIENT_KEY"));
    if (!settings->url || !settings->url->starts_with("http"))
      return NamedValue{name_for("ENDPOINT")}.invalid("must be an http:// or https:// URL");
    if (const auto valid = admin::with_settings({.name = target_name()}, *settings); !valid)
      return NamedValue{name_for("*")}.invalid(valid.error().detail);
    return settings;
  }

 private:
  using Value = std::optional<std::string>;

  std::string name_for(const char* key) const {
    return fmt::format("MINIO_NOTIFY_WEBHOOK_{}{}", key, suffix_);
  }

  Result<Value> load_value(const char* key) {
    NamedValue value{name_for(key), variables_.get(name_for(key))};
    // _FILE can also be the end of another target's name.
    if (variables_.get(name_for("ENABLE") + "_FILE").empty()) {
      PREDA_TRY(value, variables_.load({name_for(key).c_str()}));
    }
    return value.text.empty() ? Value{} : Value{value.text};
  }

  Result<Value> load_pem(const char* key) {
    const NamedValue path{name_for(key), variables_.get(name_for(key))};
    if (path.text.empty()) return Value{};
    // The error omits the value, which may be the key itself.
    const auto text = load_input(path.text == "-" ? "./-" : path.text);
    if (!text || text->empty()) return path.invalid("must be the path of a readable PEM file");
    return Value{*text};
  }

  Variables& variables_;
  std::string suffix_;
};

bool declares_target(const admin::api::Manifest* manifest, const std::string& name) {
  return manifest != nullptr && manifest->targets &&
         std::ranges::any_of(*manifest->targets,
                             [&](const auto& entry) { return entry.first == name; });
}

void explain_unused_notify_variables(Variables& variables) {
  const auto explain = [&](const char* prefix, const char* advice) {
    const std::vector<std::string> names = variables.discard(prefix);
    if (names.empty()) return;
    telemetry::log_warn("ignored MinIO notification variables",
                        {{"names", fmt::format("{}", fmt::join(names, ", "))}, {"advice", advice}});
  };
  explain("MINIO_NOTIFY_WEBHOOK_",
          "check the spelling, and that MINIO_NOTIFY_WEBHOOK_ENABLE with the same suffix is on. "
          "Only `predastore target rm` removes an existing target");
  explain("MINIO_NOTIFY_KAFKA_",
          "run `predastore target add NAME kafka://HOST:PORT/TOPIC --format minio`");
  explain("MINIO_NOTIFY_NATS_",
          "run `predastore target add NAME nats://HOST/SUBJECT --format minio`");
  explain("MINIO_NOTIFY_AMQP_",
          "run `predastore target add NAME 'amqp://HOST?exchange=NAME&routing_key=KEY' --format "
          "minio`");
  explain("MINIO_NOTIFY_",
          "this type is not supported. `predastore target add` supports webhooks, Kafka, NATS and "
          "AMQP");
}

}  // namespace

void load_minio_webhooks(Variables& variables, node::StartupOptions& startup) {
  admin::api::Manifest manifest;
  auto& targets = manifest.targets.emplace();
  for (const std::string& suffix : variables.suffixes_of("MINIO_NOTIFY_WEBHOOK_ENABLE")) {
    if (!suffix.empty() && !suffix.starts_with('_')) continue;
    WebhookVariables webhook{variables, suffix};
    const std::string name = webhook.target_name();
    auto settings = webhook.load();
    if (settings && *settings && declares_target(startup.manifest.get(), name))
      settings = NamedValue{"target " + name}.invalid("the apply file declares it too");
    if (!settings)
      telemetry::log_warn("ignored an invalid MinIO setting",
                          {{"reason", settings.error().detail}});
    else if (*settings)
      targets.emplace_back(name, **settings);
  }
  explain_unused_notify_variables(variables);
  if (!targets.empty())
    startup.minio.webhooks = std::make_shared<const admin::api::Manifest>(std::move(manifest));
}

}  // namespace predastore::cli
