#include "cli/mc/session.h"

#include <filesystem>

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
  return Remote{client, std::string{take_until(path, '/')}, std::string{path}};
}

Result<Remote> Session::bucket(std::string_view path) {
  PREDA_TRY(Remote found, remote(path));
  if (found.bucket.empty()) return invalid(fmt::format("`{}` names no bucket", path));
  return found;
}

Result<s3client::Response> Session::send(s3client::Client& client, const s3client::Request& request,
                                         std::string_view tolerated) {
  s3client::RetryBudget budget = client.new_budget();
  auto response = await(client.send(request, budget));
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
                                              const s3client::Request& request, const char* root) {
  PREDA_TRY(const auto response, send(client, request));
  const std::string_view text = response.body.text();
  pugi::xml_document document;
  constexpr unsigned kOptions = pugi::parse_default | pugi::parse_ws_pcdata_single;
  if (!document.load_buffer(text.data(), text.size(), kOptions) || document.child(root).empty())
    return client.failure(request, invalid(fmt::format("the response is not a valid {}", root)));
  return document;
}

Error unknown_alias(std::string_view name) {
  return make_error(ErrorCode::NotFound,
                    fmt::format("`{}` is not an alias. Define it with `mc alias set`", name));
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

}  // namespace predastore::cli::mc
