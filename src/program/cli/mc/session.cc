#include "cli/mc/session.h"

#include <filesystem>
#include <iostream>
#include <sstream>

#include "base/parse.h"
#include "cli/server/variables.h"
#include "env/text_file.h"

namespace predastore::cli::mc {

s3client::Request Remote::on_bucket(const char* method, const std::string& subresource,
                                    std::string body) const {
  s3client::Request request{method, "/" + bucket, {}, {}, Buffer::take(std::move(body))};
  if (!subresource.empty()) request.query.try_emplace(subresource);
  request.body_max_bytes = std::size_t{64} << 20;
  return request;
}

s3client::Request Remote::on_object(const char* method) const {
  return {method, fmt::format("/{}/{}", bucket, key)};
}

std::string Remote::text() const {
  return client == nullptr ? key : fmt::format("{}/{}/{}", alias, bucket, key);
}

void Session::read_arguments(std::size_t count) {
  if (arguments.size() < count && ::isatty(STDIN_FILENO) != 0)
    fmt::print(stderr, "Enter each missing key on a line of its own:\n");
  while (arguments.size() < count) {
    std::string line;
    std::getline(std::cin, line);
    arguments.emplace_back(strip(line, "\r"));
  }
}

Result<void> Session::print(const std::vector<std::string>& lines,
                            const json::object& fields) const {
  if (!has("json")) {
    for (const std::string& line : lines) fmt::print("{}\n", printable(line));
    return {};
  }
  json::object all;
  all["status"] = "success";
  for (const auto& field : fields) all[field.key()] = field.value();
  fmt::print("{}\n", printable_json(json::serialize(all)));
  return {};
}

void Session::print_error(const Error& error) const {
  json::object fields;
  fields["status"] = "error";
  fields["error"].emplace_object()["message"] = error.detail;
  (void)print({}, fields);
}

std::string Session::config_directory() const {
  if (has("config-dir")) return flag("config-dir");
  Variables variables = Variables::of_process();
  if (std::string named = variables.get("MC_CONFIG_DIR"); !named.empty()) return named;
  // A container's user often has no home directory, or a read-only one.
  const std::string home = variables.get("HOME");
  const std::string usual = home + "/.mc";
  return ::access(home.c_str(), W_OK) == 0 || ::access(usual.c_str(), F_OK) == 0 ? usual
                                                                                 : "/tmp/.mc";
}

Result<s3client::Client*> Session::connect(const Alias& alias, Api kind) {
  s3client::ClientOptions options{.region = flag("region"), .credentials = alias.credentials};
  options.signs_without_region = kind == Api::admin;
  const auto endpoint = outbound::parse_endpoint(alias.url);
  if (!endpoint) return invalid("the URL of an alias must be http(s)://HOST[:PORT]");
  options.endpoint = *endpoint;
  options.http.verifies_server =
      !has("insecure") && !list_contains("1 true", ' ', Variables::of_process().get("MC_INSECURE"));
  std::error_code error;
  for (std::filesystem::directory_iterator entry{config_directory() + "/certs/CAs", error}, end;
       !error && entry != end; entry.increment(error)) {
    if (const auto pem = load_text(entry->path())) options.http.ca_pem += *pem + "\n";
  }
  PREDA_TRY(auto client, s3client::Client::create(host.environment(), std::move(options)));
  return clients_.emplace_back(std::move(client)).get();
}

Result<Remote> Session::remote(std::string_view path, Api kind) {
  const std::string name{take_until(path, '/')};
  PREDA_TRY(const auto alias, find_alias(*this, name));
  if (!alias) return unknown_alias(name);
  PREDA_TRY(s3client::Client* const client, connect(*alias, kind));
  return Remote{client, std::string{take_until(path, '/')}, std::string{path}, name};
}

Result<Remote> Session::bucket(std::string_view path) {
  PREDA_TRY(Remote found, remote(path));
  if (found.bucket.empty()) return invalid(fmt::format("`{}` names no bucket", path));
  return found;
}

Result<Remote> Session::whole_bucket(std::string_view path) {
  PREDA_TRY(Remote found, bucket(path));
  if (!strip(found.key, "/").empty())
    return invalid(fmt::format("`{}` names a prefix, but this applies to a whole bucket", path));
  found.key.clear();
  return found;
}

Result<Remote> Session::locate(const std::string& path) {
  if (path.empty()) return invalid("a path is empty");
  auto found = remote(path);
  if (found || found.error().code != ErrorCode::NotFound) return found;
  return Remote{.key = path};
}

// Creating the directory ALIAS/BUCKET would hide a failed `alias set`.
Result<Remote> Session::locate_new(const std::string& path) {
  PREDA_TRY(Remote found, locate(path));
  const std::string first = path.substr(0, path.find('/'));
  if (found.client == nullptr && !first.empty() && first != strip(path, "/") &&
      ::access(first.c_str(), F_OK) != 0)
    return unknown_alias(first);
  return found;
}

Result<s3client::Response> Session::send_when_started(s3client::Client& client,
                                                      const s3client::Request& request) {
  Clock& clock = host.environment().clock;
  const s3client::Request probe{.path = "/-/live", .is_repeatable = false};
  Instant deadline = client.new_budget().deadline;
  for (bool has_reported = false;;) {
    s3client::RetryBudget budget = client.new_budget();
    budget.deadline = clock.now() + 1s;
    auto response = await(client.send(request, budget));
    const auto failed_with = [&](ErrorCode code) {
      return !response && response.error().code == code;
    };
    const bool may_pass = (response && s3client::is_retryable(*response)) ||
                          failed_with(ErrorCode::Unavailable) || failed_with(ErrorCode::TimedOut) ||
                          failed_with(ErrorCode::Io);
    if (!may_pass || !request.is_repeatable) return response;
    if (response && response->status == 503 && !s3client::is_from_s3(*response)) {
      if (const auto live = await(client.send(probe, budget)); live && live->is_success()) {
        deadline = client.new_budget().deadline;
        if (!std::exchange(has_reported, true))
          warn("waiting for the server, which is starting or converting MinIO's data");
      }
    }
    if (clock.now() >= deadline) return response;
    await(sleep_for(clock, 200ms));
  }
}

Result<s3client::Response> Session::send(s3client::Client& client, const s3client::Request& request,
                                         std::string_view tolerated) {
  auto response = send_when_started(client, request);
  if (!response) return client.failure(request, response.error());
  if (response->is_oversized)
    return client.failure(request, make_error(ErrorCode::Io, "the response is too large"));
  if (response->is_success()) return response;
  if (const auto body = parse_object(response->body.text(), {}))  // from the admin API
    response->error = {text_at(*body, "Code"), text_at(*body, "Message")};
  if (list_contains(tolerated, ' ', response->error.code) ||
      list_contains(tolerated, ' ', std::to_string(response->status)))
    return response;
  return client.failure(request, make_error(ErrorCode::Io, s3client::status_text(*response)));
}

Result<pugi::xml_document> Session::fetch_xml(s3client::Client& client,
                                              const s3client::Request& request, const char* root,
                                              std::string_view absent) {
  PREDA_TRY(const auto response, send(client, request, absent));
  const std::string_view text = response.body.text();
  pugi::xml_document document;
  if (!response.is_success()) {
    document.append_child(root);
    return document;
  }
  constexpr unsigned kOptions = pugi::parse_default | pugi::parse_ws_pcdata_single;
  if (!document.load_buffer(text.data(), text.size(), kOptions) || document.child(root).empty())
    return client.failure(request, invalid(fmt::format("the response is not a valid {}", root)));
  return document;
}

Error unknown_alias(std::string_view name) {
  return make_error(ErrorCode::NotFound,
                    fmt::format("`{}` is not an alias. Define it with `mc alias set`", name));
}

Result<void> for_each_argument(Session& session,
                               Result<void> (*step)(Session&, const std::string&)) {
  std::string errors;
  for (const std::string& argument : session.arguments) {
    if (const auto done = step(session, argument); !done) errors += done.error().detail + '\n';
  }
  if (errors.empty()) return {};
  return invalid(std::string{strip(errors)});
}

void warn(std::string_view text) { fmt::print(stderr, "mc: {}\n", printable(text)); }

std::string xml_text(pugi::xml_node node) {
  std::ostringstream text;
  node.print(text, "", pugi::format_raw);
  return text.str();
}

Result<std::string> load_input(const std::string& path) {
  if (path != "-" && path != "/dev/stdin") return load_text(path);
  std::ostringstream text;
  text << std::cin.rdbuf();
  return text.str();
}

Result<json::object> parse_object(std::string_view text, const std::string& origin) {
  boost::system::error_code error;
  json::value value = json::parse(text, error);
  if (!value.is_object()) return invalid(origin + " is not a valid JSON object");
  return std::move(value.get_object());
}

std::string text_at(const json::value& object, const char* name) {
  const json::value* const field =
      object.is_object() ? object.get_object().if_contains(name) : nullptr;
  return field != nullptr && field->is_string() ? std::string{field->get_string()} : std::string{};
}

json::value value_at(const json::value& root, const char* pointer) {
  boost::system::error_code error;
  const json::value* const found = root.find_pointer(pointer, error);
  return found == nullptr ? json::value() : *found;
}

json::array items_at(const json::value& root, const char* pointer) {
  const json::value found = value_at(root, pointer);
  if (found.is_array()) return found.get_array();
  return found.is_null() ? json::array() : json::array(1, found);
}

std::vector<std::string> texts_at(const json::value& root, const char* pointer) {
  std::vector<std::string> texts;
  for (const json::value& item : items_at(root, pointer)) {
    if (item.is_string()) texts.emplace_back(item.get_string());
  }
  return texts;
}

}  // namespace predastore::cli::mc
