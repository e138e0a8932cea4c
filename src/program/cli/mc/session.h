#pragma once

#include <fmt/format.h>

#include <boost/json.hpp>
#include <list>
#include <pugixml.hpp>

#include "cli/mc/aliases.h"
#include "cli/mc/mc.h"
#include "cli/terminal.h"
#include "env/host.h"
#include "env/run_task.h"
#include "s3client/client.h"

namespace predastore::cli::mc {

namespace json = boost::json;

// ALIAS[/BUCKET[/KEY]]
struct Remote {
  s3client::Client* client = nullptr;  // owned by the session
  std::string bucket{};
  std::string key{};

  s3client::Request on_bucket(const char* method, const std::string& subresource = {},
                              std::string body = {}) const;
  s3client::Request on_object(const char* method) const;
};

enum class Api : std::uint8_t { s3, admin };

// One command, with its connections. All calls block.
class Session : public Invocation {
 public:
  explicit Session(Invocation invocation) : Invocation(std::move(invocation)) {}

  bool has(const std::string& name) const { return flags.contains(name); }
  std::string flag(const std::string& name) const { return has(name) ? flags.at(name) : ""; }
  std::string config_directory() const;

  Result<s3client::Client*> connect(const Alias& alias, Api kind = Api::s3);
  // NotFound if the path does not start with an alias.
  Result<Remote> remote(std::string_view path, Api kind = Api::s3);
  Result<Remote> bucket(std::string_view path);  // the path must name one

  // An error response fails, unless its code or status is among the space-separated `tolerated`.
  Result<s3client::Response> send(s3client::Client& client, const s3client::Request& request,
                                  std::string_view tolerated = {});
  Result<pugi::xml_document> fetch_xml(s3client::Client& client, const s3client::Request& request,
                                       const char* root);
  template <class T>
  T await(Task<T> task) {
    return run_until_done(host.loop, std::move(task));
  }

  ProductionHost host{1};

 private:
  std::list<std::unique_ptr<s3client::Client>> clients_;
};

inline Error invalid(std::string text) {
  return make_error(ErrorCode::InvalidArgument, std::move(text));
}
Error unknown_alias(std::string_view name);

// Scripts search the output, so the lines of a successful command are those of MinIO's client.
template <class... Values>
Result<void> print_line(fmt::format_string<Values...> format, Values&&... values) {
  fmt::print("{}\n", printable(fmt::format(format, std::forward<Values>(values)...)));
  return {};
}

Result<json::object> parse_object(std::string_view text, const std::string& origin);
std::string text_at(const json::value& object, const char* name);  // empty unless it is a string

}  // namespace predastore::cli::mc
