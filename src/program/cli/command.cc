#include "cli/command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <cctype>
#include <list>
#include <map>
#include <set>
#include <sstream>

#include "base/text.h"
#include "cli/exit_codes.h"
#include "cli/help_text.h"
#include "cli/terminal.h"
#include "config/config.h"

namespace predastore::cli {

struct Command::Node {
  CLI::App* app = nullptr;
  std::list<Node> children{};
  std::vector<std::shared_ptr<void>> objects{};
  std::vector<std::function<Result<void>()>> steps{};
  std::function<int()> action{};
  std::optional<std::vector<std::string>> verbatim_words{};  // from "--" on, if it takes them
  std::string former_group{};
  std::string usage_note{};
  // Only the root has these.
  std::vector<std::string> overview_names{};
  std::string overview_footer{};
  std::function<std::string(std::string_view)> advice{};

  std::vector<std::string> without_verbatim_words(std::vector<std::string> words);
  void remove_former_group(std::vector<std::string>& words) const;
  void distribute_examples();
  int run_selected() const;
  const Node& selected() const;
  std::string command_hint(const CLI::App& group, const std::string& word) const;
  std::string usage_error_text(const CLI::Error& error) const;
};

namespace {

std::string command_path(const CLI::App& command) {
  const CLI::App* const parent = command.get_parent();
  return parent == nullptr ? command.get_name() : command_path(*parent) + " " + command.get_name();
}

// CLI11 hides the options and commands whose group is empty.
std::vector<const CLI::App*> visible_commands(const CLI::App& group) {
  return group.get_subcommands([](const CLI::App* child) { return !child->get_group().empty(); });
}

std::vector<std::string> visible_names(const std::set<CLI::Option*>& options) {
  std::vector<std::string> names;
  for (const CLI::Option* const option : options) {
    if (!option->get_group().empty()) names.push_back(option->get_name());
  }
  std::ranges::sort(names);
  return names;
}

// The commands below the groups of `root` that are named `word`, in backticks.
std::vector<std::string> nested_commands_named(const CLI::App& root, const std::string& word) {
  std::vector<std::string> found;
  for (const CLI::App* const group : visible_commands(root)) {
    for (const CLI::App* const command : visible_commands(*group)) {
      if (command->get_name() == word) found.push_back("`" + command_path(*command) + "`");
    }
  }
  return found;
}

// Rewords CLI11's errors about the number of values. It also lists extra words in reverse order.
std::string plain_error_text(const CLI::App& command, const CLI::Error& error) {
  std::string text = error.what();
  const std::string subject = text.substr(0, text.find(": "));
  const auto code = static_cast<CLI::ExitCodes>(error.get_exit_code());
  const std::vector<std::string> extra = command.remaining();
  if (code == CLI::ExitCodes::ExtrasError && !extra.empty())
    return printable(fmt::format("{}: {}", subject, fmt::join(extra, " ")));
  if (code != CLI::ExitCodes::ArgumentMismatch) return text;
  if (text.find("At Most 1 ") != std::string::npos || text.find("At most 1 ") != std::string::npos)
    return subject + " can be given only once";
  if (!text.ends_with(" missing")) return text;
  const std::size_t brace = text.find('{');
  if (brace == std::string::npos) return subject + " needs a value";
  std::string choices;
  for (const char c : text.substr(brace + 1, text.find('}') - brace - 1))
    choices += c == ',' ? std::string{", "} : std::string(1, c);
  return fmt::format("{} needs one of these values: {}", subject, choices);
}

struct UnknownCommand {
  const CLI::App* group;
  std::string word;
};

// CLI11 prints the help of the last known command and ignores the words after it.
std::optional<UnknownCommand> first_unknown_command(const CLI::App& root,
                                                    const std::vector<std::string>& words) {
  const CLI::App* group = &root;
  for (const std::string& word : words) {
    if (word.starts_with('-') || group->get_subcommands({}).empty()) break;
    const auto found =
        group->get_subcommands([&](const CLI::App* command) { return command->check_name(word); });
    if (found.empty()) return UnknownCommand{group, word};
    group = found.front();
  }
  return std::nullopt;
}

void add_common_spellings(CLI::App& parent) {
  for (CLI::App* const command : parent.get_subcommands(nullptr)) {
    if (command->get_name() == "ls") command->alias("list");
    CLI::Option* const output = command->get_option_no_throw("--output");
    if (output != nullptr && command->get_option_no_throw("--json") == nullptr) {
      const auto select_json = [output] {
        output->clear();
        output->add_result(std::string{"json"})->run_callback();
      };
      command->add_flag_callback("--json", select_json,
                                 output->get_description().ends_with("per line")
                                     ? "Print one JSON object per line, as --output json"
                                     : "Print JSON, as --output json");
    }
    if (output != nullptr) output->group("");
    add_common_spellings(*command);
  }
}

// An unset shell variable must not select the default cluster. `server` has no default.
void reject_empty_locations(CLI::App& parent) {
  for (CLI::App* const command : parent.get_subcommands(nullptr)) {
    for (const char* name : {"--dir", "--config"}) {
      CLI::Option* const option = command->get_option_no_throw(name);
      if (option != nullptr && command->get_name() != "server") Option{option}.non_empty();
    }
    reject_empty_locations(*command);
  }
}

boost::json::object describe_option(const CLI::Option& option) {
  const bool is_flag = option.get_items_expected_max() == 0;
  const DeclaredOption declared{
      .name = option.get_name(),
      .short_name = option.get_snames().empty() ? "" : "-" + option.get_snames().front(),
      .type = is_flag ? "" : option.get_type_name(),
      .description = option.get_description(),
      .fallback = is_flag ? "" : option.get_default_str(),
      .variable = option.get_envname(),
      .needs = visible_names(option.get_needs()),
      .excludes = visible_names(option.get_excludes()),
      .is_required = option.get_required(),
      .is_repeatable = option.get_expected_max() > 1};
  const bool is_common =
      declared.name == "--json" || declared.description.starts_with("Select the cluster by");
  return {{"name", declared.name},         {"description", declared.description},
          {"type", declared.type},         {"term", option_term(declared)},
          {"help", option_text(declared)}, {"common", is_common}};
}

boost::json::object describe_command(const CLI::App& command) {
  std::string usage = command_path(command) + " [OPTIONS]";
  boost::json::array options;
  for (const CLI::Option* const option : command.get_options()) {
    if (option->get_group().empty() || option == command.get_help_ptr()) continue;
    const boost::json::value& added = options.emplace_back(describe_option(*option));
    if (!option->get_positional()) continue;
    const auto term = boost::json::value_to<std::string>(added.at("term"));
    usage += option->get_required() ? " " + term : " [" + term + "]";
  }
  boost::json::array commands;
  for (const CLI::App* const child : visible_commands(command))
    commands.push_back(describe_command(*child));
  if (!commands.empty())
    usage += command.get_require_subcommand_min() > 0 ? " COMMAND" : " [COMMAND]";
  return {{"name", command_path(command)},
          {"description", command.get_description()},
          {"section", command.get_group()},
          {"usage", usage},
          {"footer", command.get_footer()},
          {"options", options},
          {"commands", commands}};
}

// CLI11 would read 030 as octal.
std::string without_leading_zeros(std::string number) {
  const std::size_t at = number.find_first_of("0123456789");  // after any spaces and sign
  while (at < number.size() && number[at] == '0' && number[at + 1] >= '0' && number[at + 1] <= '9')
    number.erase(at, 1);
  return number;
}

// CLI11 consumes a vector from its end.
void parse_words(CLI::App& root, const std::vector<std::string>& words) {
  std::vector<std::string> reversed{words.rbegin(), words.rend()};
  root.parse(reversed);
}

}  // namespace

Option Option::required() { return Option{option_->required()}; }
Option Option::needs(const char* other) { return Option{option_->needs(other)}; }
Option Option::excludes(const char* other) { return Option{option_->excludes(other)}; }
Option Option::variable(const char* name) { return Option{option_->envname(name)}; }
Option Option::shows_default() { return Option{option_->capture_default_str()}; }
Option Option::hidden() { return Option{option_->group("")}; }
Option Option::check(ValueCheck error_of) { return Option{option_->check(std::move(error_of))}; }
Option Option::range(int min, int max) { return Option{option_->check(CLI::Range(min, max))}; }
Option Option::positive() { return Option{option_->check(CLI::PositiveNumber)}; }
Option Option::non_negative() { return Option{option_->check(CLI::NonNegativeNumber)}; }
Option Option::port() { return Option{option_->check(CLI::Range(0, 65535).description(""))}; }
Option Option::existing_file() { return Option{option_->check(CLI::ExistingFile.description(""))}; }
Option Option::one_per_use() { return Option{option_->allow_extra_args(false)}; }
Option Option::comma_separated() { return Option{option_->delimiter(',')}; }
bool Option::is_given() const { return option_->count() > 0; }
bool Option::is_required() const { return option_->get_required(); }

Option Option::range(unsigned min, unsigned max) {
  return Option{option_->check(CLI::Range(min, max))};
}

Option Option::one_of(std::vector<std::string> choices) {
  // An apply file has true and false for the same settings.
  if (choices == std::vector<std::string>{"on", "off"}) {
    option_->transform([](const std::string& value) -> std::string {
      if (value == "true") return "on";
      return value == "false" ? "off" : value;
    });
  }
  return Option{option_->check(CLI::IsMember(std::move(choices)))};
}

Option Option::non_empty() {
  return check([](const std::string& value) {
    // CLI11 reads {} as an empty list.
    return value.empty() || value == "{}" ? "the value must not be empty" : "";
  });
}

Option Option::binary_size() {
  option_->transform(CLI::AsSizeValue(false).description(""));  // runs last, for "GIB" and "EB"
  option_->transform([](std::string size) {
    for (char& c : size) c = c == 'i' ? c : static_cast<char>(std::toupper(c));
    // Released scripts rely on binary units. Without its "B", every unit is binary.
    const auto bytes = parse_size(size.ends_with('B') ? size.substr(0, size.size() - 1) : size);
    if (!bytes) return size;
    if (const auto decimal = parse_size(size); decimal && *decimal != *bytes)
      fmt::print(stderr,
                 "note: this option reads {0} as {1}iB, which is {2} bytes. For {0} in powers of "
                 "1000, as on the label of a disk, specify {3}\n",
                 size, size.substr(0, size.size() - 1), *bytes, *decimal);
    return std::to_string(*bytes);
  });
  return value_name("SIZE");
}

Option Option::value_name(const char* name) { return Option{option_->type_name(name)}; }

Command Command::command(Text name, Text help) {
  Node& child = node_->children.emplace_back();
  child.app = node_->app->add_subcommand(std::string{name}, std::string{help});
  child.app->footer(std::string{})->group("Commands");  // CLI11 has copied the parent's
  return Command{&child};
}

Command Command::group(Text name, Text help) {
  const Command added = command(name, help);
  added.node_->app->require_subcommand(1);
  return added;
}

void Command::footer(Text text) { node_->app->footer(std::string{text}); }

void Command::when_to_use(Text note) {
  const std::string rest = node_->app->get_footer();
  node_->usage_note = note;
  footer(fmt::format("{}{}{}", note, rest.empty() ? "" : "\n\n", rest));
}

void Command::list_under(Text title) { node_->app->group(std::string{title}); }
void Command::released_as(Text name) { node_->app->alias(std::string{name}); }
void Command::released_under(Text group) { node_->former_group = group; }
void Command::ignore_flags(Text names) { node_->app->add_flag(std::string{names})->group(""); }
void Command::set_action(std::function<int()> action) { node_->action = std::move(action); }
const std::string& Command::name() const { return node_->app->get_name(); }
std::string Command::path() const { return command_path(*node_->app); }
boost::json::object Command::schema() const { return describe_command(*node_->app); }

void* Command::keep(std::shared_ptr<void> object) {
  return node_->objects.emplace_back(std::move(object)).get();
}

void Command::before_run(std::function<Result<void>()> step) {
  node_->steps.push_back(std::move(step));
}

Option Command::bind(Text name, Field field, Text help) {
  const auto add = [&](auto* target) {
    return node_->app->add_option(std::string{name}, *target, std::string{help});
  };
  CLI::Option* const added = std::visit(add, field);
  if (added->get_type_name().ends_with("INT")) added->transform(without_leading_zeros);
  return Option{added};
}

void Command::words_after_dashes(Text name, std::vector<std::string>& field, Text help) {
  option(name, field, help);
  before_run([&field, &words = node_->verbatim_words.emplace()]() -> Result<void> {
    // In `run npm test -- -x`, the dashes belong to npm.
    if (!words.empty())
      field.insert(field.end(), words.begin() + (field.empty() ? 1 : 0), words.end());
    return {};
  });
}

void Command::Node::remove_former_group(std::vector<std::string>& words) const {
  for (const Node& child : children) {
    if (words.size() > 1 && !child.former_group.empty() && words[0] == child.former_group &&
        words[1] == child.app->get_name())
      words.erase(words.begin());
  }
}

// CLI11 would split a word such as "[a,b]".
std::vector<std::string> Command::Node::without_verbatim_words(std::vector<std::string> words) {
  for (Node& child : children) {
    if (!child.verbatim_words || words.empty() || words.front() != child.app->get_name()) continue;
    const auto dashes = std::ranges::find(words, std::string_view{"--"});
    child.verbatim_words->assign(dashes, words.end());
    words.erase(dashes, words.end());
  }
  return words;
}

Option Command::on_off(Text name, std::optional<bool>& field, Text help) {
  const auto is_on = [](const std::string& value) { return Result<bool>{value == "on"}; };
  return parsed(name, field, is_on, help).one_of({"on", "off"});
}

Option Command::flag(Text name, bool& field, Text help) {
  return Option{node_->app->add_flag(std::string{name}, field, std::string{help})};
}

Option Command::flag(Text name, std::optional<bool>& field, Text help, bool value) {
  const auto assign = [&field, value] { field = value; };
  return Option{node_->app->add_flag_callback(std::string{name}, assign, std::string{help})};
}

const bool& Command::flag(Text name, Text help) {
  auto& value = state<bool>();
  flag(name, value, help);
  return value;
}

const std::string& Command::text(Text name, Text help) {
  auto& value = state<std::string>();
  option(name, value, help);
  return value;
}

const std::string& Command::argument(Text name, Text help, ValueCheck check) {
  auto& value = state<std::string>();
  Option added = option(name, value, help).required();
  if (check) added.check(std::move(check));
  return value;
}

Option Command::operator[](Text option_name) const {
  return Option{node_->app->get_option(std::string{option_name})};
}

std::vector<Command> Command::subcommands() const {
  std::vector<Command> commands;
  for (Node& child : node_->children) commands.push_back(Command{&child});
  return commands;
}

std::vector<std::string> Command::examples() const {
  std::vector<std::string> found;
  std::istringstream lines{node_->app->get_footer()};
  bool is_inside = false;
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with(' ')) is_inside = line == "EXAMPLES";
    if (is_inside && line.starts_with("    ")) found.push_back(line.substr(4));
  }
  return found;
}

bool Command::is_invoked_by(const std::string& example) const {
  const std::string words = path();
  return example.ends_with(words) || example.find(words + " ") != std::string::npos ||
         example.find(words + ")") != std::string::npos;
}

void Command::Node::distribute_examples() {
  const std::vector<std::string> all = Command{this}.examples();
  for (Node& child : children) {
    if (Command heir{&child}; heir.examples().empty()) {
      std::string lines = child.app->get_footer();
      lines += lines.empty() ? "EXAMPLES" : "\n\nEXAMPLES";
      for (const std::string& example : all) {
        if (heir.is_invoked_by(example)) lines.append("\n    ").append(example);
      }
      heir.footer(lines);
    }
    child.distribute_examples();
  }
}

int Command::Node::run_selected() const {
  for (const auto& step : steps) {
    PREDA_CHECK_EXIT(kExitUsage, step());
  }
  for (const Node& child : children) {
    if (child.app->parsed()) return child.run_selected();
  }
  PREDA_ASSERT(action != nullptr);
  return action();
}

const Command::Node& Command::Node::selected() const {
  for (const Node& child : children) {
    if (child.app->parsed()) return child.selected();
  }
  return *this;
}

// Suggests a command for the unknown `word` of `group`, or else lists the few of a subgroup.
std::string Command::Node::command_hint(const CLI::App& group, const std::string& word) const {
  constexpr std::size_t kSuggestionsMax = 3;
  const std::map<std::string, std::string> synonyms{{"add", "create"}, {"delete", "rm"},
                                                    {"remove", "rm"},  {"get", "show"},
                                                    {"info", "show"},  {"update", "set"}};
  const std::string typed = (command_path(group) + " " + word).substr(app->get_name().size() + 1);
  if (const std::string text = advice ? advice(typed) : ""; !text.empty())
    return wrapped_text(text);
  const bool is_root = &group == app;
  const auto nested = is_root ? nested_commands_named(group, word) : std::vector<std::string>{};
  if (!nested.empty() && nested.size() <= kSuggestionsMax)
    return wrapped_text(fmt::format("Did you mean {}?", fmt::join(nested, " or ")));
  if (!nested.empty()) return fmt::format("Name a group first, as in {}.", nested.front());
  std::vector<std::string> names;
  for (const CLI::App* const child : visible_commands(group)) names.push_back(child->get_name());
  auto meant = word.size() < 3 ? std::nullopt : node::did_you_mean(word, names);
  if (synonyms.contains(word) && std::ranges::count(names, synonyms.at(word)) > 0)
    meant = synonyms.at(word);
  if (meant) return fmt::format("Did you mean `{} {}`?", command_path(group), *meant);
  if (is_root) return fmt::format("`{} help --all` lists all commands.", app->get_name());
  return fmt::format("Commands: {}", fmt::join(names, ", "));
}

std::string Command::Node::usage_error_text(const CLI::Error& error) const {
  const Node& last = selected();
  const CLI::App& command = *last.app;
  const auto code = static_cast<CLI::ExitCodes>(error.get_exit_code());
  const std::vector<std::string> rest = command.remaining();
  const std::string word = rest.empty() || rest.front().starts_with('-') ? "" : rest.front();
  std::string text = plain_error_text(command, error);
  if (command.get_require_subcommand_min() > 0 || (!last.children.empty() && !word.empty())) {
    if (!word.empty())
      text = fmt::format("Unknown command \"{}\"", printable(word));
    else if (&last == this && rest.empty() && !overview_names.empty())
      return overview_text(describe_command(command), overview_names, overview_footer);
    text += "\n" + command_hint(command, word);
  } else if (last.verbatim_words && code == CLI::ExitCodes::ExtrasError) {
    text += fmt::format(
        "\nIf it belongs to your command, put -- before that command:\n"
        "    {} [OPTIONS] -- COMMAND [ARGUMENT...]",
        command_path(command));
  } else if (!last.usage_note.empty() && code == CLI::ExitCodes::RequiredError) {
    text += "\n" + wrapped_text(last.usage_note);
  }
  return fmt::format("{}\nRun `{} --help` for more information.\n", text, command_path(command));
}

CommandLine::CommandLine() : Command(nullptr), root_(std::make_shared<Node>()) {
  node_ = root_.get();
  root_->app = static_cast<CLI::App*>(keep(std::make_shared<CLI::App>()));
}

CommandLine::CommandLine(Text name, Text help, const std::string& version_text) : CommandLine() {
  root_->app->name(std::string{name})->description(std::string{help})->require_subcommand(1);
  root_->app->set_version_flag("--version", version_text, "Print the version");
}

void CommandLine::overview(std::vector<std::string> names, Text footer) {
  root_->overview_names = std::move(names);
  root_->overview_footer = footer;
}

void CommandLine::advise_with(std::function<std::string(std::string_view)> advice) {
  root_->advice = std::move(advice);
}

void CommandLine::finish() {
  root_->distribute_examples();
  add_common_spellings(*root_->app);
  reject_empty_locations(*root_->app);
}

Result<void> CommandLine::parse(const std::vector<std::string>& words) {
  std::vector<std::string> current = words;
  root_->remove_former_group(current);
  try {
    parse_words(*root_->app, root_->without_verbatim_words(current));
  } catch (const CLI::ParseError& error) {
    return make_error(ErrorCode::InvalidArgument, error.what());
  }
  return {};
}

int CommandLine::run(std::vector<std::string> words) {
  const auto is_help = [](const std::string& word) {
    return word == "help" || word == "--help" || word == "-h";
  };
  const bool wants_all = words.size() == 2 && is_help(words[0]) && words[1] == "--all";
  if (wants_all) words.pop_back();
  const bool wants_help = !words.empty() && words.front() == "help";
  if (wants_help) words.erase(words.begin());
  root_->remove_former_group(words);
  if (wants_help) {
    if (const auto unknown = first_unknown_command(*root_->app, words))
      return fail(kExitUsage, fmt::format("unknown command \"{}\"\n{}", unknown->word,
                                          root_->command_hint(*unknown->group, unknown->word)));
    words.emplace_back("--help");
  }
  try {
    parse_words(*root_->app, root_->without_verbatim_words(words));
  } catch (const CLI::CallForHelp&) {
    const Node& last = root_->selected();
    const boost::json::object command = describe_command(*last.app);
    fmt::print("{}", wants_all || last.overview_names.empty()
                         ? help_text(command)
                         : overview_text(command, last.overview_names, last.overview_footer));
    return kExitOk;
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return root_->app->exit(error);  // --version
    fmt::print(stderr, "{}", root_->usage_error_text(error));
    return kExitUsage;
  }
  return root_->run_selected();
}

}  // namespace predastore::cli
