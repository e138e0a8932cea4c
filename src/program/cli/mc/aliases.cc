#include "cli/mc/aliases.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>

#include <array>
#include <filesystem>
#include <utility>

#include "base/parse.h"
#include "cli/mc/session.h"
#include "cli/server/data_location.h"
#include "cli/server/health_check.h"
#include "cli/server/minio_settings.h"
#include "cli/server/variables.h"
#include "env/config_files.h"
#include "env/open_path.h"

namespace predastore::cli::mc {
namespace {

// MinIO's client can use the same file.
Result<json::object> load_aliases(const Session& session) {
  const std::string path = session.config_directory() + "/config.json";
  if (::access(path.c_str(), F_OK) != 0) return json::object{};
  PREDA_TRY(const std::string text, load_text(path));
  PREDA_TRY(json::object file, parse_object(text, path));
  const json::value& aliases = file[file.contains("hosts") ? "hosts" : "aliases"];
  if (!aliases.is_object()) return invalid(path + " has no aliases. Correct or remove it");
  return aliases.get_object();
}

// A null `entry` removes the alias. A health check and an init script may run this concurrently.
Result<void> store_alias(const Session& session, const json::value& entry) {
  const std::string directory = session.config_directory();
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  const Descriptor lock{::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (lock.get() < 0)
    return invalid("cannot create " + directory + ". Set MC_CONFIG_DIR to a writable directory");
  (void)::flock(lock.get(), LOCK_EX);
  PREDA_TRY(json::object aliases, load_aliases(session));
  aliases.erase(session.arguments[0]);
  if (!entry.is_null()) aliases[session.arguments[0]] = entry;
  const json::object file{{"version", "10"}, {"aliases", aliases}};
  return host_files().replace(directory + "/config.json", json::serialize(file), kPrivateFile,
                              Inheritance::none);
}

// Scripts repeat the command until the server is up, so it sends a request, unless --api is given.
Result<void> set_alias(Session& session) {
  session.read_arguments(4);
  session.arguments[0] = std::string{strip(session.arguments[0], "/")};
  const std::vector<std::string>& words = session.arguments;
  if (words[0].empty() || words[0].find_first_of("/.") != std::string::npos)
    return invalid("an alias must not be empty, or contain a slash or a dot");
  PREDA_TRY(s3client::Client* const client, session.connect({words[1], {words[2], words[3]}}));
  if (!session.has("api")) {
    PREDA_CHECK(session.send(*client, {}, "AccessDenied"));
  }
  PREDA_CHECK(store_alias(session, json::object{{"url", words[1]},
                                                {"accessKey", words[2]},
                                                {"secretKey", words[3]},
                                                {"api", "s3v4"},
                                                {"path", "auto"}}));
  return session.print_line({{"alias", words[0]}}, "Added `{}` successfully.", words[0]);
}

Result<void> remove_alias(Session& session) {
  // Scripts remove the aliases that MinIO's client has by default.
  if (!list_contains("gcs play s3", ' ', session.arguments[0])) {
    PREDA_CHECK(session.remote(session.arguments[0]));
  }
  PREDA_CHECK(store_alias(session, nullptr));
  return session.print_line({{"alias", session.arguments[0]}}, "Removed `{}` successfully.",
                            session.arguments[0]);
}

// Omits the secrets, because the output of init jobs is logged.
Result<void> list_aliases(Session& session) {
  std::vector<std::string> names = session.arguments;
  if (names.empty()) {
    PREDA_TRY(const json::object stored, load_aliases(session));
    for (const auto& entry : stored) names.emplace_back(entry.key());
  }
  for (const std::string& name : names) {
    PREDA_TRY(const auto alias, find_alias(session, name));
    if (!alias) return unknown_alias(name);
    const std::string& key = alias->credentials.access_key_id;
    PREDA_CHECK(session.print({name, "  URL       : " + alias->url, "  AccessKey : " + key},
                              {{"alias", name}, {"URL", alias->url}, {"accessKey", key}}));
  }
  return {};
}

// Ends at the first success.
Result<void> ping_server(Session& session) {
  PREDA_TRY(const Remote server, session.remote(session.arguments[0]));
  const std::string& url = server.client->options().endpoint.origin;
  PREDA_TRY(s3client::Client* const client, session.connect({url}));
  const auto limit =
      parse_integer<unsigned>(session.flag(session.has("count") ? "count" : "error-count"));
  const auto pause = 1s * parse_integer<std::uint16_t>(session.flag("interval")).value_or(1);
  for (unsigned count = 1;; ++count) {
    const auto sent =
        session.send(*client, {.path = "/minio/health/ready", .is_repeatable = false});
    if (sent) return session.print_line({}, "{}: {} status=ok", count, url);
    if (limit && count >= *limit) return sent.error();
    session.await(sleep_for(session.host.environment().clock, pause));
  }
}

// Has no time limit.
Result<void> wait_until_ready(Session& session) {
  const std::string name{strip(session.arguments[0], "/")};
  PREDA_TRY(const auto alias, find_alias(session, name));
  if (!alias) return unknown_alias(name);
  PREDA_TRY(s3client::Client* const client, session.connect({alias->url}));
  const auto probe = [&]() -> Result<void> {
    if (alias->is_local_node) return probe_local_node(session.host);
    const char* const suffix = session.has("cluster-read") ? "/read" : "";
    PREDA_CHECK(session.send(
        *client, {.path = fmt::format("/minio/health/cluster{}", suffix), .is_repeatable = false}));
    return {};
  };
  for (std::string reported;;) {
    Result<void> probed = probe();
    if (probed)
      return session.print_line({{"alias", name}, {"healthy", true}}, "The cluster '{}' is ready",
                                name);
    if (probed.error().code == ErrorCode::InvalidArgument) return probed;
    const std::string& problem = probed.error().detail;
    if (std::exchange(reported, problem) != problem)
      fmt::print(stderr, "waiting for the server: {}\n", problem);
    session.await(sleep_for(session.host.environment().clock, 100ms));
  }
}

// As in Bitnami's image, `local` has the root key of the container's environment.
Result<std::optional<Alias>> local_node_alias(Variables& variables) {
  PREDA_CHECK(merge_minio_file(variables));
  add_image_defaults(variables);
  PREDA_TRY(const NamedValue id, variables.load({"MINIO_ROOT_USER", "MINIO_ACCESS_KEY"}));
  PREDA_TRY(const NamedValue secret, variables.load({"MINIO_ROOT_PASSWORD", "MINIO_SECRET_KEY"}));
  PREDA_TRY(std::string url, local_node_url());
  return std::optional{Alias{std::move(url), {id.text, secret.text}, true}};
}

}  // namespace

Alias parse_host_variable(std::string_view text) {
  const std::size_t scheme = text.find("://");
  const std::size_t at = text.rfind('@');
  if (at == std::string_view::npos || scheme > at) return {std::string{text}};
  std::string_view key = text.substr(scheme + 3, at - scheme - 3);
  Alias alias{fmt::format("{}{}", text.substr(0, scheme + 3), text.substr(at + 1))};
  alias.credentials = {std::string{take_until(key, ':')}, std::string{take_until(key, ':')},
                       std::string{key}};
  return alias;
}

Result<std::optional<Alias>> find_alias(const Session& session, const std::string& name) {
  Variables variables = Variables::of_process();
  if (const std::string text = variables.get("MC_HOST_" + name); !text.empty())
    return std::optional{parse_host_variable(text)};
  PREDA_TRY(json::object aliases, load_aliases(session));
  if (const json::value& entry = aliases[name]; entry.is_object())
    return std::optional{
        Alias{text_at(entry, "url"), {text_at(entry, "accessKey"), text_at(entry, "secretKey")}}};
  if (name == "local") return local_node_alias(variables);
  return std::optional<Alias>{};
}

std::span<const CommandRow> alias_commands() {
  static constexpr auto kRows = std::to_array<CommandRow>({
      {"alias set,alias s,config host add", "ALIAS URL [KEY] [SECRET] [API]", set_alias,
       "api path lookup"},
      {"alias remove,alias rm,config host remove,config host rm", "ALIAS", remove_alias},
      {"alias list,alias ls,config host list,config host ls", "[ALIAS]", list_aliases},
      {"ping", "ALIAS", ping_server, "count error-count interval exit"},
      {"ready", "ALIAS", wait_until_ready, "cluster-read"},
  });
  return kRows;
}

}  // namespace predastore::cli::mc
