#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/host_port.h"
#include "base/text.h"
#include "config/config.h"
#include "config/config_schema.h"
#include "config/toml.h"

namespace predastore::node {

// Reads typed values of a configuration file. Collects the problems, and the schema of the keys.
class ConfigReader {
 protected:
  explicit ConfigReader(const std::filesystem::path& file) : directory_(file.parent_path()) {}

  void problem(const toml::source_region& where, std::string message) {
    const auto line = std::max<std::size_t>(1, where.begin.line);
    problems_.push_back({line, std::max<std::size_t>(1, where.begin.column), std::move(message)});
  }

  static std::string where_name(const std::string& section) {
    return section.empty() ? "" : " in [" + section + "]";
  }

  void known_keys(const toml::table& table, const std::string& section,
                  const std::vector<std::string>& known) {
    for (const std::string& key : known) schema_.try_emplace(section + "." + key);
    for (const auto& [key, value] : table) {
      if (std::find(known.begin(), known.end(), key.str()) != known.end()) continue;
      std::string message = fmt::format("unknown {} \"{}\"{}", section.empty() ? "section" : "key",
                                        key.str(), where_name(section));
      if (const auto meant = did_you_mean(key.str(), known)) {
        message += fmt::format("; did you mean \"{}\"?", *meant);
      } else {
        unknown_keys_.push_back({std::string{key.str()}, problems_.size(), message.size()});
        message += fmt::format("; valid names: {}", fmt::join(known, ", "));
      }
      problem(key.source(), std::move(message));
    }
  }

  // A key that is appended to a file lands in its last section. Needs the complete schema.
  void name_sections_of_unknown_keys() {
    for (const UnknownKey& unknown : unknown_keys_) {
      std::vector<std::string> sections;
      for (const auto& entry : schema_) {
        const std::size_t dot = entry.first.find('.');
        if (dot > 0 && entry.first.substr(dot + 1) == unknown.name)
          sections.push_back(entry.first.substr(0, dot));
      }
      if (sections.empty()) continue;
      std::string& message = problems_[unknown.problem_index].message;
      message.resize(unknown.hint_offset);
      message += fmt::format("; it belongs in [{}]", fmt::join(sections, "] or ["));
    }
  }

  // The section, empty when it is missing (which is a problem only if a key in it is required).
  const toml::table& section(const toml::table& root, const std::string& name,
                             const std::vector<std::string>& known) {
    static const toml::table kNone;
    known_keys(kNone, name, known);  // records the schema even if the section is missing
    const toml::node* node = root.get(name);
    if (node == nullptr) return kNone;
    if (!node->is_table()) {
      problem(node->source(), fmt::format("\"{}\" must be a section: [{}]", name, name));
      return kNone;
    }
    known_keys(*node->as_table(), name, known);
    return *node->as_table();
  }

  std::optional<std::string> text(const toml::table& table, const std::string& section,
                                  const std::string& key, bool is_required) {
    schema_[section + "." + key].is_required = is_required;
    const toml::node* node = table.get(key);
    if (node == nullptr) {
      if (is_required)
        problem(table.source(), fmt::format("\"{}\" is missing{}", key, where_name(section)));
      return std::nullopt;
    }
    if (!node->is_string()) {
      problem(node->source(), fmt::format("{}.{} must be a quoted string", section, key));
      return std::nullopt;
    }
    if (node->as_string()->get().empty()) {
      problem(node->source(), fmt::format("{}.{} is empty", section, key));
      return std::nullopt;
    }
    return node->as_string()->get();
  }

  void path(const toml::table& table, const std::string& section, const std::string& key,
            std::string& target, bool is_required = true) {
    const auto value = text(table, section, key, is_required);
    if (value) target = (directory_ / *value).lexically_normal().string();
  }

  void address(const toml::table& table, const std::string& section, const std::string& key,
               std::string& target) {
    const auto value = text(table, section, key, true);
    if (!value) return;
    if (!parse_host_port(*value)) {
      problem(table.get(key)->source(),
              fmt::format("{}.{} = \"{}\" is not a valid address; use HOST:PORT", section, key,
                          *value));
    }
    target = *value;
  }

  template <std::size_t Size>
  std::optional<std::array<std::byte, Size>> hex(const toml::table& table,
                                                 const std::string& section,
                                                 const std::string& key) {
    const auto value = text(table, section, key, true);
    if (!value) return std::nullopt;
    const auto raw = from_hex(*value);
    if (!raw || raw->size() != Size) {
      problem(table.get(key)->source(),
              fmt::format("{}.{} must be {} hexadecimal digits", section, key, 2 * Size));
      return std::nullopt;
    }
    std::array<std::byte, Size> bytes{};
    std::memcpy(bytes.data(), raw->data(), Size);
    return bytes;
  }

  std::uint64_t number(const toml::table& table, const std::string& section, const std::string& key,
                       std::uint64_t fallback, std::uint64_t low, std::uint64_t high) {
    schema_[section + "." + key].number = {fallback, low, high};
    const toml::node* node = table.get(key);
    if (node == nullptr) return fallback;
    std::optional<std::uint64_t> value;
    if (node->is_integer() && node->as_integer()->get() >= 0)
      value = static_cast<std::uint64_t>(node->as_integer()->get());
    if (node->is_string()) {
      // In a duration, "5M" is more likely five minutes than a size.
      const std::string& written = node->as_string()->get();
      if (!key.ends_with("seconds") || !written.ends_with('M')) value = parse_size(written);
    }
    if (!value) {
      problem(node->source(),
              fmt::format("{}.{} must be an integer, or a string such as \"64MiB\"", section, key));
      return fallback;
    }
    if (*value < low || *value > high) {
      problem(node->source(), fmt::format("{}.{} = {} is out of range; use {} to {}", section, key,
                                          *value, low, high));
      return fallback;
    }
    return *value;
  }

  std::filesystem::path directory_;
  ConfigSchema schema_;
  std::vector<ConfigProblem> problems_;
  struct UnknownKey {
    std::string name;
    std::size_t problem_index;
    std::size_t hint_offset;  // in the problem's message
  };
  std::vector<UnknownKey> unknown_keys_;
};

}  // namespace predastore::node
