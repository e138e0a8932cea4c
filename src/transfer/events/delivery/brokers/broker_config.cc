#include "events/delivery/brokers/broker_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/url/parse.hpp>

#include "base/parse.h"
#include "http/stream.h"

namespace predastore::notify {
namespace {

using events::TargetType;

constexpr std::size_t kBrokerUrlMaxBytes = 4096;
constexpr std::size_t kBrokerNameMaxBytes = 255;
constexpr std::size_t kTopicMaxBytes = 249;

struct UrlSyntax {
  std::string_view scheme;
  std::string_view tls_scheme;
  std::uint16_t port;
  std::uint16_t tls_port;
  std::string_view form;
};

struct UrlParameter {
  TargetType type;
  std::string_view name;
  std::string BrokerConfig::* field;
  std::string_view values{};  // empty: any
};
constexpr auto kUrlParameters = std::to_array<UrlParameter>({
    {TargetType::kafka, "sasl", &BrokerConfig::sasl_mechanism},
    {TargetType::kafka, "create_topic", &BrokerConfig::create_topic, "on off"},
    {TargetType::nats, "jetstream", &BrokerConfig::jetstream, "on off"},
    {TargetType::amqp, "exchange", &BrokerConfig::exchange},
    {TargetType::amqp, "routing_key", &BrokerConfig::routing_key},
    {TargetType::amqp, "exchange_type", &BrokerConfig::exchange_type,
     "direct fanout topic headers"},
    {TargetType::amqp, "durable", &BrokerConfig::durable, "on off"},
    {TargetType::amqp, "auto_delete", &BrokerConfig::auto_delete, "on off"},
    {TargetType::redis, "layout", &BrokerConfig::layout, "access namespace"},
    {TargetType::redis, "db", &BrokerConfig::database},
});

UrlSyntax syntax_of(TargetType type) {
  if (type == TargetType::kafka) {
    return {"kafka", "kafka+tls", 9092, 9092,
            "kafka[+tls]://HOST[:PORT]/TOPIC[?sasl=MECHANISM&broker=HOST:PORT]"};
  }
  if (type == TargetType::nats)
    return {"nats", "nats+tls", 4222, 4222, "nats[+tls]://HOST[:PORT]/SUBJECT[?broker=HOST:PORT]"};
  if (type == TargetType::redis)
    return {"redis", "rediss", 6379, 6379, "redis[s]://HOST[:PORT]/KEY[?layout=LAYOUT&db=NUMBER]"};
  return {"amqp", "amqps", 5672, 5671,
          "amqp[s]://HOST[:PORT][/VHOST]?exchange=NAME&routing_key=KEY[&broker=HOST:PORT]"};
}

Error bad_config(std::string text) {
  return make_error(ErrorCode::InvalidArgument, std::move(text));
}

Error bad_url(const BrokerConfig& config, std::string_view fault) {
  return bad_config(fmt::format("the URL {}; use {}", fault, syntax_of(config.target.type).form));
}

bool is_plain_name(std::string_view text) {
  return !text.empty() &&
         text.find_first_not_of(
             "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-") == text.npos;
}

bool has_control_character(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return c < 0x20 || c == 0x7f; });
}

// The libraries would split a host at commas, and replace an empty one with localhost.
Result<void> add_broker(BrokerConfig& config, std::string_view address) {
  const UrlSyntax syntax = syntax_of(config.target.type);
  const auto broker = parse_host_port(address, config.uses_tls ? syntax.tls_port : syntax.port);
  if (!broker || broker->port == 0 ||
      !(is_plain_name(broker->host) || boost::urls::parse_ipv6_address(broker->host)))
    return bad_url(config, "has an invalid host or port");
  config.brokers.push_back(*broker);
  return {};
}

Result<void> add_parameter(BrokerConfig& config, const boost::urls::param& parameter) {
  if (parameter.key == "broker") return add_broker(config, parameter.value);
  const auto known = std::ranges::find_if(kUrlParameters, [&](const UrlParameter& each) {
    return each.type == config.target.type && each.name == parameter.key;
  });
  if (known == kUrlParameters.end()) return bad_url(config, "has an unknown parameter");
  std::string& field = config.*known->field;
  if (!field.empty()) return bad_url(config, "repeats the parameter " + parameter.key);
  field = parameter.value;
  if (!known->values.empty() && !list_contains(known->values, ' ', field))
    return bad_config(
        fmt::format("the parameter {} must be one of: {}", known->name, known->values));
  return {};
}

Result<void> read_broker_url(BrokerConfig& config) {
  if (config.target.url.size() > kBrokerUrlMaxBytes) return bad_url(config, "is too long");
  const UrlSyntax syntax = syntax_of(config.target.type);
  const auto url = boost::urls::parse_absolute_uri(config.target.url);
  if (!url || url->has_userinfo()) return bad_url(config, "is invalid");
  const std::string_view scheme = url->scheme();
  config.uses_tls = scheme == syntax.tls_scheme;
  if (!config.uses_tls && scheme != syntax.scheme) return bad_url(config, "has an unknown scheme");
  PREDA_CHECK(add_broker(config, std::string{url->encoded_host_and_port()}));
  config.path = url->path().erase(0, 1);
  boost::urls::encoding_opts encoding;
  encoding.space_as_plus = false;
  for (const boost::urls::param& parameter : url->params(encoding)) {
    PREDA_CHECK(add_parameter(config, parameter));
  }
  for (const std::string* name : {&config.path, &config.exchange, &config.routing_key}) {
    if (name->size() > kBrokerNameMaxBytes || has_control_character(*name))
      return bad_config("a name in the URL has a control character or more than 255 bytes");
  }
  return {};
}

Result<void> check_broker_options(const events::Target& target) {
  if (!target.signing_secret.empty()) return bad_config("only a webhook has a signing secret");
  if (target.batch != 1) return bad_config("only a webhook has a batch size");
  if (!target.skip_statuses.empty()) return bad_config("only a webhook has statuses to skip");
  if (!target.token.empty() && target.type != TargetType::nats)
    return bad_config("this broker takes no token; set a user and a password");
  const bool has_default_user = target.type == TargetType::redis && target.user.empty();
  if (target.user.empty() != target.password.empty() && !has_default_user)
    return bad_config("set both a user and a password");
  if (!target.token.empty() && !target.user.empty())
    return bad_config("set either a token, or a user and a password");
  if (has_control_character(target.user + target.password + target.token))
    return bad_config("the user, password or token contains a control character");
  return {};
}

Result<void> check_broker_certificates(const BrokerConfig& config) {
  const events::Target& target = config.target;
  if (target.client_cert_pem.empty() != target.client_key_pem.empty())
    return bad_config("set both a client certificate and its key");
  if (target.ca_pem.empty() && target.client_cert_pem.empty()) return {};
  if (!config.uses_tls) {
    return bad_config(fmt::format("certificates require TLS; start the URL with {}://",
                                  syntax_of(target.type).tls_scheme));
  }
  http::TlsClientOptions tls;
  // Any certificate as the CA avoids parsing the system's bundle on the loop.
  tls.ca_pem = target.ca_pem.empty() ? target.client_cert_pem : target.ca_pem;
  tls.identity = {target.client_cert_pem, target.client_key_pem};
  PREDA_CHECK(http::make_client_context(tls));
  return {};
}

Result<BrokerConfig> complete_kafka(BrokerConfig config) {
  if (!is_plain_name(config.path) || config.path.size() > kTopicMaxBytes)
    return bad_url(config, "needs a topic of 1 to 249 letters, digits, '.', '_' or '-'");
  std::string& mechanism = config.sasl_mechanism;
  if (config.target.user.empty()) {
    if (!mechanism.empty()) return bad_config("the parameter sasl requires a user and a password");
    return config;
  }
  for (char& c : mechanism) {
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  if (mechanism.empty()) mechanism = "PLAIN";
  if (mechanism != "PLAIN" && mechanism != "SCRAM-SHA-256" && mechanism != "SCRAM-SHA-512")
    return bad_config("the parameter sasl must be plain, scram-sha-256 or scram-sha-512");
  return config;
}

Result<BrokerConfig> complete_nats(BrokerConfig config) {
  const std::string tokens = fmt::format(".{}.", config.path);
  if (tokens.find("..") != tokens.npos || tokens.find_first_of(" *>") != tokens.npos)
    return bad_url(config, "needs a subject without spaces, wildcards or empty parts");
  return config;
}

Result<BrokerConfig> complete_amqp(BrokerConfig config) {
  if (config.exchange.empty() && config.routing_key.empty())
    return bad_url(config, "needs an exchange or a routing key");
  if (config.exchange.empty() && !config.exchange_type.empty())
    return bad_url(config, "has an exchange type, but no exchange");
  if (config.exchange_type.empty() && !(config.durable.empty() && config.auto_delete.empty()))
    return bad_config("the parameters durable and auto_delete require exchange_type");
  if (config.target.user.empty() && config.target.client_cert_pem.empty())
    return bad_config("AMQP requires a user and a password, or a client certificate");
  if (config.path.empty()) config.path.push_back('/');
  return config;
}

Result<BrokerConfig> complete_redis(BrokerConfig config) {
  if (config.path.empty()) return bad_url(config, "needs a key");
  if (!config.database.empty() && !parse_integer<std::uint16_t>(config.database))
    return bad_config("the parameter db must be the number of a database");
  return config;
}

}  // namespace

Result<BrokerConfig> parse_broker_config(const events::Target& target) {
  BrokerConfig config{.target = target};
  PREDA_CHECK(read_broker_url(config));
  PREDA_CHECK(check_broker_options(target));
  PREDA_CHECK(check_broker_certificates(config));
  if (target.type == TargetType::kafka) return complete_kafka(std::move(config));
  if (target.type == TargetType::nats) return complete_nats(std::move(config));
  if (target.type == TargetType::redis) return complete_redis(std::move(config));
  return complete_amqp(std::move(config));
}

}  // namespace predastore::notify
