#include "node/drives/mount_points.h"

#include <fstream>
#include <iterator>
#include <set>
#include <sstream>

namespace predastore::node {
namespace {

constexpr std::size_t kDigits = 3;

// Both files write a space, a tab, a line feed and a backslash as a backslash and three octal
// digits.
std::string unescaped(const std::string& text) {
  std::string plain;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::string digits = text.substr(at + 1, kDigits);
    const bool is_escape = text[at] == '\\' && digits.size() == kDigits && digits[0] <= '3' &&
                           digits.find_first_not_of("01234567") == std::string::npos;
    plain.push_back(is_escape ? static_cast<char>(std::stoi(digits, nullptr, 8)) : text[at]);
    if (is_escape) at += kDigits;
  }
  return plain;
}

// The n-th word of each line, counted from 0. Lines that begin with "#" are comments.
std::set<std::string> column(std::string_view text, std::size_t number) {
  std::set<std::string> found;
  std::istringstream lines{std::string{text}};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words{line};
    std::string word;
    for (std::size_t i = 0; i <= number && words >> word; ++i) {
      if (word.front() == '#') break;
      if (i == number) found.insert(unescaped(word));
    }
  }
  return found;
}

std::string read_mount_file(const char* path) {
  std::ifstream stream(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(stream), std::istreambuf_iterator<char>()};
}

}  // namespace

MountTable MountTable::parse(std::string_view fstab, std::string_view mountinfo) {
  MountTable table;
  table.mounted = column(mountinfo, 4);
  for (std::string point : column(fstab, 1)) {
    while (point.size() > 1 && point.back() == '/') point.pop_back();
    if (point.size() > 1 && point.front() == '/') table.expected.insert(point);
  }
  return table;
}

MountTable MountTable::load() {
  return parse(read_mount_file("/etc/fstab"), read_mount_file("/proc/self/mountinfo"));
}

std::optional<std::string> MountTable::mount_point_of(std::string_view path) const {
  std::optional<std::string> innermost;
  for (const std::string& point : mounted) {  // parents sort first
    if (point != "/" && is_beneath(path, point)) innermost = point;
  }
  return innermost;
}

bool is_beneath(std::string_view path, std::string_view directory) {
  return path == directory ||
         (path.starts_with(directory) && path.substr(directory.size()).starts_with('/'));
}

std::optional<std::string> unmounted_point(std::string_view path, std::string_view fstab,
                                           std::string_view mountinfo) {
  const MountTable table = MountTable::parse(fstab, mountinfo);
  for (const std::string& point : table.expected) {
    if (is_beneath(path, point) && !table.mounted.contains(point)) return point;
  }
  return std::nullopt;
}

std::optional<std::string> unmounted_point(std::string_view path) {
  return unmounted_point(path, read_mount_file("/etc/fstab"),
                         read_mount_file("/proc/self/mountinfo"));
}

}  // namespace predastore::node
