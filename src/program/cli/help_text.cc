#include "cli/help_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <cctype>
#include <sstream>

#include "base/parse.h"

namespace predastore::cli {
namespace {

// By an option's name or its last word. Any other word stands for itself, as in --ca-file FILE.
constexpr std::array kValueNames = {
    std::pair{"FILE", "apply certificate config keyring keys of policy settings source-ca token"},
    std::pair{"DIR", "ca data drive"},
    std::pair{"PATH", "out"},
    std::pair{"SIZE", "bytes-per-second capacity limit max quota rate speed than"},
    std::pair{"DURATION", "after changes deleted for timeout up"},
    std::pair{"TIME", "at expires to"},
    std::pair{"ADDRESS", "console listen"},
    std::pair{"URL", "endpoint webhook"},
    std::pair{"NAME", "attach env overflow restore skip unset with"},
    std::pair{"COUNT", "requests-per-second"},
    std::pair{"PREFIX", "into"},
    std::pair{"BUCKET[/PREFIX]", "read write"},
    std::pair{"KEY=VALUE", "context tag"},
    std::pair{"CLASS:DAYS", "transition"},
    std::pair{"DATA+PARITY", "rs"}};

// Separated by |, or empty if the option accepts any value.
std::string choices_of(const DeclaredOption& option) {
  const std::size_t brace = option.type.find(":{");
  if (brace == std::string::npos) return {};
  std::string choices = option.type.substr(brace + 2, option.type.find('}') - brace - 2);
  std::ranges::replace(choices, ',', '|');
  return choices;
}

// Otherwise the description lists the choices.
bool has_choices_in_term(const DeclaredOption& option) {
  constexpr std::size_t kChoicesColumnsMax = 50;
  const std::string choices = choices_of(option);
  return option.name.starts_with('-') && !choices.empty() && choices.size() <= kChoicesColumnsMax;
}

std::string value_name_of(const DeclaredOption& option) {
  if (has_choices_in_term(option)) return choices_of(option);
  const std::string& type = option.type;
  const std::string base = type.substr(0, type.find(':'));
  std::string word = option.name.substr(option.name.rfind('-') + 1);
  if (list_contains("INT UINT FLOAT", ' ', base)) {
    if (!list_contains("port days hours seconds", ' ', word)) return "NUMBER";
  } else if (base != "TEXT") {
    return type;
  }
  for (const auto& [name, endings] : kValueNames) {
    if (list_contains(endings, ' ', option.name.substr(2)) || list_contains(endings, ' ', word))
      return name;
  }
  for (char& c : word) c = static_cast<char>(std::toupper(c));
  return word;
}

std::string help_field(const boost::json::value& item, const char* key) {
  return boost::json::value_to<std::string>(item.at(key));
}

struct HelpEntry {
  std::string section;
  std::string term;
  std::string text;
};

// Sections appear in the order of their first entries. A long term has its own line.
std::string help_sections(const std::vector<HelpEntry>& entries) {
  constexpr std::size_t kTermColumnsMax = 22;
  std::size_t width = 0;
  std::vector<std::string> titles;
  for (const HelpEntry& entry : entries) {
    if (entry.term.size() <= kTermColumnsMax) width = std::max(width, entry.term.size());
    if (std::ranges::count(titles, entry.section) == 0) titles.push_back(entry.section);
  }
  std::string out;
  for (const std::string& title : titles) {
    out += fmt::format("\n{}:\n", title);
    for (const auto& [section, term, text] : entries) {
      if (section != title) continue;
      if (term.size() > width) out += fmt::format("  {}\n", term);
      out += fmt::format("  {:<{}}  {}\n", term.size() > width ? "" : term, width,
                         wrapped_text(text, width + 4));
    }
  }
  return out;
}

// Paragraphs with indented lines, such as the examples, keep their layout.
std::string help_footer(std::string_view footer) {
  std::string out;
  while (!footer.empty()) {
    const std::string_view paragraph = footer.substr(0, footer.find("\n\n"));
    footer.remove_prefix(std::min(footer.size(), paragraph.size() + 2));
    out += fmt::format(
        "\n{}\n", paragraph.contains("\n ") ? std::string{paragraph} : wrapped_text(paragraph));
  }
  return out;
}

std::string help_heading(const boost::json::value& command) {
  return fmt::format("{}\nUsage: {}\n", help_field(command, "description"),
                     help_field(command, "usage"));
}

std::string own_name_of(const boost::json::value& command) {
  const std::string path = help_field(command, "name");
  return path.substr(path.rfind(' ') + 1);
}

}  // namespace

std::string option_term(const DeclaredOption& option) {
  if (!option.name.starts_with('-')) return option.name + (option.is_repeatable ? "..." : "");
  std::string term = option.short_name.empty() ? "" : option.short_name + ", ";
  term += option.name;
  return option.type.empty() ? term : term + " " + value_name_of(option);
}

std::string option_text(const DeclaredOption& option) {
  const bool is_positional = !option.name.starts_with('-');
  const std::string& type = option.type;
  std::vector<std::string> sentences{option.description};
  if (const std::string choices = choices_of(option);
      !choices.empty() && !has_choices_in_term(option)) {
    std::string& list = sentences.emplace_back("One of: ");
    for (const char c : choices) list += c == '|' ? std::string{", "} : std::string(1, c);
  }
  if (const std::size_t at = type.find(" in ["); at != std::string::npos) {
    std::string range = type.substr(at + 5, type.find(']', at) - at - 5);
    sentences.push_back("From " + range.replace(range.find(" - "), 3, " to "));
  }
  if (!option.fallback.empty()) sentences.push_back("Default: " + option.fallback);
  if (!option.variable.empty()) sentences.push_back("Variable: " + option.variable);
  // The usage line shows these two for an argument.
  if (option.is_required && !is_positional) sentences.emplace_back("Required");
  if (option.is_repeatable && !is_positional && !option.description.contains("repeat"))
    sentences.emplace_back("Can be repeated");
  if (!option.needs.empty())
    sentences.push_back(fmt::format("Requires {}", fmt::join(option.needs, " and ")));
  if (!option.excludes.empty())
    sentences.push_back(
        fmt::format("Cannot be combined with {}", fmt::join(option.excludes, " or ")));
  return fmt::to_string(fmt::join(sentences, ". "));
}

std::string help_text(const boost::json::object& command) {
  std::vector<HelpEntry> entries;
  for (const boost::json::value& child : command.at("commands").as_array())
    entries.push_back(
        {help_field(child, "section"), own_name_of(child), help_field(child, "description")});
  const auto add_options = [&](const char* section, auto belongs) {
    for (const boost::json::value& option : command.at("options").as_array()) {
      if (belongs(help_field(option, "name").starts_with('-'), option.at("common").as_bool()))
        entries.push_back({section, help_field(option, "term"), help_field(option, "help")});
    }
  };
  add_options("Arguments", [](bool has_dashes, bool) { return !has_dashes; });
  add_options("Options", [](bool has_dashes, bool is_common) { return has_dashes && !is_common; });
  add_options("Options", [](bool, bool is_common) { return is_common; });
  entries.push_back({"Options", "-h, --help", "Print this help"});
  return help_heading(command) + help_sections(entries) +
         help_footer(help_field(command, "footer"));
}

std::string overview_text(const boost::json::object& command, const std::vector<std::string>& names,
                          std::string_view footer) {
  std::vector<HelpEntry> entries;
  for (const std::string& name : names) {
    for (const boost::json::value& child : command.at("commands").as_array()) {
      if (own_name_of(child) == name)
        entries.push_back({"Common commands", name, help_field(child, "description")});
    }
  }
  return help_heading(command) + help_sections(entries) + help_footer(footer);
}

// A command in backticks stays on one line, so that it can be copied.
std::string wrapped_text(std::string_view text, std::size_t indent) {
  std::string out;
  std::size_t column = indent;
  std::istringstream words{std::string{text}};
  for (std::string word; words >> word;) {
    for (std::string next; std::ranges::count(word, '`') % 2 == 1 && words >> next;)
      word.append(" ").append(next);
    if (column > indent && column + 1 + word.size() > kHelpColumns) {
      out.append("\n").append(indent, ' ');
      column = indent;
    }
    if (column > indent) word.insert(0, " ");
    out += word;
    column += word.size();
  }
  return out;
}

}  // namespace predastore::cli
