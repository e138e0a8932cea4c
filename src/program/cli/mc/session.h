#pragma once

#include <fmt/format.h>

#include <boost/json.hpp>
#include <list>
#include <map>
#include <pugixml.hpp>

#include "cli/mc/aliases.h"
#include "cli/mc/mc.h"
#include "cli/terminal.h"
#include "env/host.h"
#include "env/run_task.h"
#include "s3client/client.h"

namespace predastore::cli::mc {

namespace json = boost::json;

// ALIAS[/BUCKET[/KEY]]. Without a client, `key` is a local path.
struct Remote {
  s3client::Client* client = nullptr;  // owned by the session
  std::string bucket{};
  std::string key{};
  std::string alias{};

  Remote with_key(std::string other) const { return {client, bucket, std::move(other), alias}; }
  std::string text() const;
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
  std::int64_t now_ms() { return host.environment().clock.wall_now().time_since_epoch().count(); }
  // Completes the arguments with lines of standard input.
  void read_arguments(std::size_t count);

  // Scripts search the output, so it follows MinIO's client. With --json, `fields` replace `lines`.
  Result<void> print(const std::vector<std::string>& lines, const json::object& fields) const;
  template <class... Values>
  Result<void> print_line(const json::object& fields, fmt::format_string<Values...> format,
                          Values&&... values) const {
    return print({fmt::format(format, std::forward<Values>(values)...)}, fields);
  }
  void print_error(const Error& error) const;  // only with --json

  Result<s3client::Client*> connect(const Alias& alias, Api kind = Api::s3);
  // NotFound if the path does not start with an alias.
  Result<Remote> remote(std::string_view path, Api kind = Api::s3);
  Result<Remote> bucket(std::string_view path);  // the path must name one
  // For a change of the bucket, which must not seem to be limited to a prefix.
  Result<Remote> whole_bucket(std::string_view path);
  Result<Remote> locate(const std::string& path);      // remote or local
  Result<Remote> locate_new(const std::string& path);  // local only if that is clearly meant

  // An error response fails, unless its code or status is among the space-separated `tolerated`.
  // Waits without a limit for a server that is starting, because a conversion can take hours.
  Result<s3client::Response> send(s3client::Client& client, const s3client::Request& request,
                                  std::string_view tolerated = {});
  // The error code `absent` yields an empty root element.
  Result<pugi::xml_document> fetch_xml(s3client::Client& client, const s3client::Request& request,
                                       const char* root, std::string_view absent = {});
  template <class T>
  T await(Task<T> task) {
    return run_until_done(host.loop, std::move(task));
  }

  ProductionHost host{1};

 private:
  Result<s3client::Response> send_when_started(s3client::Client& client,
                                               const s3client::Request& request);

  std::list<std::unique_ptr<s3client::Client>> clients_;
};

inline Error invalid(std::string text) {
  return make_error(ErrorCode::InvalidArgument, std::move(text));
}
Error unknown_alias(std::string_view name);

// Runs `step` for each argument, even after a failure.
Result<void> for_each_argument(Session& session,
                               Result<void> (*step)(Session&, const std::string&));
template <auto kStep>
Result<void> each_argument(Session& session) {
  return for_each_argument(session, kStep);
}

void warn(std::string_view text);

std::string xml_text(pugi::xml_node node);
Result<std::string> load_input(const std::string& path);  // "-" is standard input
Result<json::object> parse_object(std::string_view text, const std::string& origin);
std::string text_at(const json::value& object, const char* name);    // empty unless it is a string
json::value value_at(const json::value& root, const char* pointer);  // null if it is absent
json::array items_at(const json::value& root, const char* pointer);
std::vector<std::string> texts_at(const json::value& root, const char* pointer);

}  // namespace predastore::cli::mc
