#pragma once

#include <boost/json/fwd.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/result.h"

namespace CLI {
class Option;
}

// Declares commands, and binds their options to fields. Only command.cc includes CLI11.
namespace predastore::cli {

// Returns why the value is invalid, or an empty string.
using ValueCheck = std::function<std::string(const std::string&)>;

// Refines an option that has been declared.
class Option {
 public:
  explicit Option(CLI::Option* option) : option_(option) {}

  Option required();
  Option needs(const char* other);
  Option excludes(const char* other);
  Option variable(const char* name);  // the environment variable that supplies the default
  Option shows_default();
  Option value_name(const char* name);
  Option hidden();

  Option check(ValueCheck error_of);
  Option one_of(std::vector<std::string> choices);
  Option range(int min, int max);
  Option range(unsigned min, unsigned max);
  Option positive();
  Option non_negative();
  Option non_empty();  // so that an unset shell variable cannot remove a restriction
  Option port();
  Option existing_file();
  Option binary_size();  // GB means GiB; new options convert with parse_size() instead

  // For lists, which otherwise take all following words.
  Option one_per_use();
  Option comma_separated();

  bool is_given() const;
  bool is_required() const;

 private:
  CLI::Option* option_;
};

// A handle to a command of a CommandLine. Fields are bound by reference and used after the
// declaring function has returned, so create them with state().
class Command {
 public:
  using Text = std::string_view;

  Command command(Text name, Text help);
  Command group(Text name, Text help);  // requires a subcommand
  // A paragraph that starts with the line "EXAMPLES" has one example per line, indented by four
  // spaces. A subcommand without examples gets those that invoke it.
  void footer(Text text);
  void when_to_use(Text note);      // precedes the footer, and follows a missing required option
  void list_under(Text title);      // in the parent's help; an empty title hides the command
  void released_as(Text name);      // a hidden alias
  void released_under(Text group);  // `GROUP NAME` is a hidden alias of this top-level command

  // An object that lives as long as the command line, usually the request.
  template <class T>
  T& state(T initial = {}) {
    return *static_cast<T*>(keep(std::make_shared<T>(std::move(initial))));
  }

  // A name without dashes is positional. An empty value sets an optional string; see parsed().
  // In "--new,--old", the second name is a hidden alias.
  Option option(Text name, auto& field, Text help) { return bind(name, &field, help); }
  template <class T>
  Option option(Text name, std::optional<std::vector<T>>& field, Text help) {
    auto& values = state<std::vector<T>>();
    before_run([&]() -> Result<void> {
      if (!values.empty()) field = values;
      return {};
    });
    return option(name, values, help);
  }
  // Parses a `Value` and assigns the result of `convert`, if the option is given.
  template <class Value, class Convert = std::identity>
  Option option_as(Text name, auto& field, Text help, Convert convert = {}) {
    auto& value = state<Value>();
    const Option added = option(name, value, help);
    before_run([&field, &value, added, convert]() -> Result<void> {
      if (added.is_given()) field = convert(value);
      return {};
    });
    return added;
  }
  // `parse` converts the text, or else `fallback`, to a Result. Its errors are usage errors.
  // An empty value counts as omitted, unless the option is required or has a fallback.
  Option parsed(Text name, auto& field, auto parse, Text help, Text fallback = {}) {
    auto& value = state(std::string{fallback});
    const Option added = option(name, value, help).shows_default();
    before_run([&field, &value, parse, added, has_default = !value.empty()]() -> Result<void> {
      if (value.empty() && !has_default && !added.is_required()) return {};
      PREDA_TRY(field, parse(value));
      return {};
    });
    return added;
  }
  Option on_off(Text name, std::optional<bool>& field, Text help);  // also accepts true and false
  Option flag(Text name, bool& field, Text help);
  // Without the flag the request omits the field.
  Option flag(Text name, std::optional<bool>& field, Text help, bool value = true);
  void ignore_flags(Text names);
  // A positional list that receives the words after "--" unchanged. Only for a top-level command.
  void words_after_dashes(Text name, std::vector<std::string>& field, Text help);

  // For values that belong to no request. The result is filled in before the command runs.
  const std::string& argument(Text name, Text help, ValueCheck check = {});  // is required
  const std::string& text(Text name, Text help);
  const bool& flag(Text name, Text help);
  Option operator[](Text option_name) const;

  // `run` returns the exit code. It receives `fields` by reference: never pass a local variable.
  void runs(auto run, auto&... fields) {
    set_action([run, &fields...] { return run(fields...); });
  }

  const std::string& name() const;
  std::string path() const;  // such as "predastore node drain"
  std::vector<Command> subcommands() const;
  std::vector<std::string> examples() const;
  bool is_invoked_by(const std::string& example) const;
  boost::json::object schema() const;  // the input of the help and of tools/generate_reference.py

 private:
  friend class CommandLine;
  struct Node;
  using Field = std::variant<std::string*, int*, std::int64_t*, std::uint16_t*, std::uint32_t*,
                             std::uint64_t*, double*, std::optional<std::string>*,
                             std::optional<std::uint32_t>*, std::optional<std::uint64_t>*,
                             std::vector<std::string>*, std::vector<std::uint32_t>*>;

  explicit Command(Node* node) : node_(node) {}
  Option bind(Text name, Field field, Text help);
  void* keep(std::shared_ptr<void> object);
  void before_run(std::function<Result<void>()> step);
  void set_action(std::function<int()> action);

  Node* node_;
};

// The root command, which owns all others.
class CommandLine : public Command {
 public:
  CommandLine();  // for options without subcommands
  CommandLine(Text name, Text help, const std::string& version_text);

  // Limits `--help` to these commands and this footer. `help --all` prints the complete help.
  void overview(std::vector<std::string> names, Text footer);
  // `advice` gets the words of an unknown command, and returns what to use or an empty string.
  void advise_with(std::function<std::string(std::string_view)> advice);

  // Call it after the last declaration. Distributes the examples, and adds --json to every command
  // that has --output, which it hides, and the alias `list` to every `ls`. Rejects an empty --dir
  // or
  // --config.
  void finish();
  // Neither converts nor runs anything. `words` follow the program's name.
  Result<void> parse(const std::vector<std::string>& words);
  // Runs the selected command, or prints help or an error. Returns the exit code.
  int run(std::vector<std::string> words);

 private:
  std::shared_ptr<Node> root_;
};

}  // namespace predastore::cli
