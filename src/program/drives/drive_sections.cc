#include "drives/drive_sections.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>
#include <vector>

#include "base/parse.h"
#include "drives/saved_files.h"

namespace predastore::drives {
namespace {

namespace fs = std::filesystem;

using Lines = std::vector<std::string>;

// The mark is a comment, because older releases reject unknown keys.
constexpr const char* kRemovalLine = "drain = true  # remove when empty";

Lines lines_of(std::string_view text) {
  Lines lines;
  while (!text.empty()) lines.emplace_back(take_until(text, '\n'));
  return lines;
}

std::string text_of(const Lines& lines) {
  std::string text;
  for (const std::string& line : lines) text += line + "\n";
  return text;
}

// Without spaces, and without what follows the closing brackets.
std::string header_of(const std::string& line) {
  std::string header;
  for (const char c : line) {
    if (c == '#') break;
    if (c != ' ' && c != '\t' && c != '\r') header += c;
  }
  return header.starts_with('[') ? header : std::string{};
}

// Whether the line sets this key.
bool sets(std::string_view line, std::string_view key) {
  const std::size_t equals = line.find('=');
  return equals != std::string_view::npos && strip(line.substr(0, equals), " \t") == key;
}

bool is_comment(std::string_view line) { return strip(line, " \t").starts_with('#'); }

// The line after the last one of a section. Comments before the next header belong to that one.
std::size_t end_of_section(const Lines& lines, std::size_t header) {
  std::size_t end = header + 1;
  while (end < lines.size() && header_of(lines[end]).empty()) ++end;
  const auto is_beside = [](const std::string& line) {
    const std::size_t begin = line.find_first_not_of(" \t\r");
    return begin == std::string::npos || line[begin] == '#';
  };
  while (end > header + 1 && is_beside(lines[end - 1])) --end;
  return end;
}

// The header of the drive's section: the sections are in the order of the configuration's drives.
Result<std::size_t> find_section(const Lines& lines, const node::Config& config,
                                 const std::string& directory) {
  std::vector<std::size_t> headers;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (header_of(lines[i]) == "[[drive]]") headers.push_back(i);
  }
  const std::vector<node::DriveEntry> drives = node::drives_of(config);
  if (headers.size() != drives.size())
    return make_error(ErrorCode::InvalidArgument,
                      "the drives in " + config.path + " are not in separate [[drive]] sections");
  const auto found = std::ranges::find(drives, directory, &node::DriveEntry::directory);
  if (found == drives.end())
    return make_error(
        ErrorCode::NotFound,
        fmt::format("{} has no [[drive]] section with the path {}", config.path, directory));
  return headers[static_cast<std::size_t>(found - drives.begin())];
}

std::string quoted(const std::string& text) {
  std::string result = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') result += '\\';
    result += c;
  }
  return result + "\"";
}

std::string section_of(const std::string& path, std::uint64_t capacity_bytes,
                       std::optional<Pool> pool) {
  std::string section = "\n[[drive]]\npath = " + quoted(path) + "\n";
  if (capacity_bytes > 0) section += fmt::format("capacity = {}\n", capacity_bytes);
  if (pool) section += fmt::format("pool = \"{}\"\n", pool->name());
  return section;
}

Result<std::string> checked(std::string text, const node::Config& config) {
  const node::ConfigCheck check = node::check_config(text, config.path);
  if (!check.config) return make_error(ErrorCode::InvalidArgument, check.report(config.path));
  return text;
}

// As the file would name it: from its own directory on, if the drive lies there.
std::string beside(const std::string& file, const std::string& directory) {
  const fs::path relative = fs::path{absolute_path(directory)}.lexically_relative(
      fs::path{absolute_path(file)}.parent_path());
  const bool is_inside = !relative.empty() && *relative.begin() != "..";
  const bool is_spelled_relative =
      fs::path{file}.is_absolute() ? is_inside : fs::path{directory}.is_relative();
  return is_spelled_relative ? relative.string() : directory;
}

// The two keys that count drives are for files without sections.
void drop_counts(Lines& lines) {
  std::string section;
  std::erase_if(lines, [&section](const std::string& line) {
    const std::string header = header_of(line);
    if (!header.empty()) section = header;
    return section == "[storage]" && (sets(line, "drives") || sets(line, "drive_capacity_bytes"));
  });
}

}  // namespace

Result<std::string> with_sections(std::string text, const node::Config& config) {
  if (!config.drives.empty()) return text;
  Lines lines = lines_of(text);
  drop_counts(lines);
  std::string sections;
  for (const node::DriveEntry& drive : node::drives_of(config))
    sections += section_of(beside(config.path, drive.directory), drive.capacity_bytes, drive.pool);
  return checked(text_of(lines) + sections, config);
}

Result<std::string> with_drive(std::string text, const node::Config& config,
                               const std::string& path, std::uint64_t capacity_bytes,
                               std::optional<Pool> pool) {
  PREDA_TRY(text, with_sections(std::move(text), config));
  return checked(text_of(lines_of(text)) + section_of(path, capacity_bytes, pool), config);
}

Result<std::string> with_drain(std::string text, const node::Config& config,
                               const std::string& directory, bool drains) {
  PREDA_TRY(text, with_sections(std::move(text), config));
  Lines lines = lines_of(text);
  PREDA_TRY(const std::size_t header, find_section(lines, config, directory));
  const auto begin = lines.begin() + static_cast<std::ptrdiff_t>(header) + 1;
  const auto end = lines.begin() + static_cast<std::ptrdiff_t>(end_of_section(lines, header));
  lines.erase(
      std::remove_if(begin, end, [](const std::string& line) { return sets(line, "drain"); }), end);
  if (drains) lines.insert(lines.begin() + static_cast<std::ptrdiff_t>(header) + 1, kRemovalLine);
  return checked(text_of(lines), config);
}

bool is_marked_for_removal(const std::string& text, const node::Config& config,
                           const std::string& place) {
  const auto drive = std::ranges::find(config.drives, place, &node::DriveEntry::place);
  if (drive == config.drives.end()) return false;
  const Lines lines = lines_of(text);
  const auto header = find_section(lines, config, drive->directory);
  if (!header) return false;
  for (std::size_t i = *header, end = end_of_section(lines, i); i < end; ++i) {
    if (lines[i].starts_with(kRemovalLine)) return true;
  }
  return false;
}

Result<std::string> without_drive(std::string text, const node::Config& config,
                                  const std::string& directory) {
  PREDA_TRY(text, with_sections(std::move(text), config));
  Lines lines = lines_of(text);
  PREDA_TRY(std::size_t header, find_section(lines, config, directory));
  const std::size_t end = end_of_section(lines, header);
  if (header > 0 && lines[header - 1].empty()) --header;
  const auto begin = lines.begin() + static_cast<std::ptrdiff_t>(header);
  const auto rest =
      std::stable_partition(begin, lines.begin() + static_cast<std::ptrdiff_t>(end), is_comment);
  lines.erase(rest, lines.begin() + static_cast<std::ptrdiff_t>(end));
  return checked(text_of(lines), config);
}

Result<std::string> with_moved_drives(std::string text, const node::Config& config,
                                      const std::map<std::string, std::string>& moves) {
  PREDA_TRY(text, with_sections(std::move(text), config));
  Lines lines = lines_of(text);
  for (const auto& [directory, path] : moves) {
    PREDA_TRY(const std::size_t header, find_section(lines, config, directory));
    const auto end = lines.begin() + static_cast<std::ptrdiff_t>(end_of_section(lines, header));
    const auto line = std::find_if(lines.begin() + static_cast<std::ptrdiff_t>(header), end,
                                   [](const std::string& one) { return sets(one, "path"); });
    if (line == end)
      return make_error(ErrorCode::InvalidArgument,
                        fmt::format("cannot edit {}: change the drive path {} to {} manually",
                                    config.path, directory, path));
    *line = "path = " + quoted(path);
  }
  return checked(text_of(lines), config);
}

Result<std::string> with_only_drives(std::string text, const node::Config& config,
                                     const std::vector<node::DriveEntry>& drives) {
  Lines lines = lines_of(text);
  drop_counts(lines);
  text.clear();
  std::string section;
  for (const std::string& line : lines) {
    if (!header_of(line).empty()) section = header_of(line);
    if (section != "[[drive]]" || is_comment(line)) text += line + "\n";
  }
  for (const node::DriveEntry& drive : drives) {
    text += section_of(drive.place, drive.capacity_bytes, drive.pool);
    if (drive.is_leaving) text += "drain = true\n";
  }
  return checked(std::move(text), config);
}

}  // namespace predastore::drives
