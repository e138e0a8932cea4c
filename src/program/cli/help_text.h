#pragma once

#include <boost/json/fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

// Formats the help of a command from Command::schema(). packaging/manual.py parses the result.
namespace predastore::cli {

inline constexpr std::size_t kHelpColumns = 80;

// An option or an argument, as the parser has it.
struct DeclaredOption {
  std::string name;  // with dashes, unless it is positional
  std::string short_name;
  std::string type;  // CLI11's notation, such as "UINT:INT in [1 - 256]"; empty for a flag
  std::string description;
  std::string fallback;
  std::string variable;
  std::vector<std::string> needs;
  std::vector<std::string> excludes;
  bool is_required = false;
  bool is_repeatable = false;
};

// Such as "--nodes NUMBER" or "--versioning on|off".
std::string option_term(const DeclaredOption& option);
// The description, and then a sentence for each constraint.
std::string option_text(const DeclaredOption& option);

std::string help_text(const boost::json::object& command);
// A short help with only the subcommands in `names`, and with another footer.
std::string overview_text(const boost::json::object& command, const std::vector<std::string>& names,
                          std::string_view footer);

// Fills lines of kHelpColumns. All but the first are indented; the first starts at that column.
std::string wrapped_text(std::string_view text, std::size_t indent = 0);

}  // namespace predastore::cli
