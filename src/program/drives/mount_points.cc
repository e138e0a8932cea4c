#include "drives/mount_points.h"

#include <mntent.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <map>
#include <set>
#include <sstream>

#include "env/text_file.h"

namespace predastore::drives {
namespace {

// Whether the entry may mount a directory of a file system, instead of its root.
bool selects_directory(const mntent& entry) {
  constexpr std::array kOptions = {"bind", "rbind", "subvol", "subvolid", "X-mount.subdir"};
  const auto is_set = [&entry](const char* name) { return ::hasmntopt(&entry, name) != nullptr; };
  return std::ranges::any_of(kOptions, is_set) || std::string_view{entry.mnt_fsname}.contains(":/");
}

// `text` has the format of fstab(5).
std::set<std::string> mount_points_in(std::string text, bool (*filter)(const mntent&) = nullptr) {
  std::set<std::string> found;
  FILE* const stream = ::fmemopen(text.data(), text.size(), "r");
  if (stream == nullptr) return found;
  std::string line(text.size() + 2, '\0');
  mntent entry{};
  while (::getmntent_r(stream, &entry, line.data(), static_cast<int>(line.size())) != nullptr) {
    std::string point = entry.mnt_dir;
    while (point.size() > 1 && point.back() == '/') point.pop_back();
    if (filter == nullptr || filter(entry)) found.insert(std::move(point));
  }
  (void)std::fclose(stream);
  return found;
}

std::string read_mount_file(const char* path) {
  auto text = load_text(path);
  return text ? *std::move(text) : std::string{};
}

// Paths have no trailing slash, so the root directory is empty.
struct MountEntry {
  std::string parent_id;
  std::string device;
  std::string root;  // the directory of the file system that appears at `point`
  std::string point;
};

// The kernel writes blanks and backslashes as a backslash and three octal digits.
std::string decode_mount_path(std::string_view field) {
  std::string path;
  while (!field.empty()) {
    const bool is_escape = field.front() == '\\' && field.size() >= 4;
    path += is_escape
                ? static_cast<char>((field[1] - '0') * 64 + (field[2] - '0') * 8 + field[3] - '0')
                : field.front();
    field.remove_prefix(is_escape ? 4 : 1);
  }
  return path == "/" ? "" : path;
}

// By their ids. A line starts with ID PARENT MAJOR:MINOR ROOT POINT.
std::map<std::string, MountEntry> parse_mount_entries(std::string_view mountinfo) {
  std::map<std::string, MountEntry> entries;
  std::istringstream lines{std::string{mountinfo}};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream in{line};
    std::string id;
    MountEntry entry;
    if (!(in >> id >> entry.parent_id >> entry.device >> entry.root >> entry.point)) continue;
    entry.root = decode_mount_path(entry.root);
    entry.point = decode_mount_path(entry.point);
    entries.emplace(std::move(id), std::move(entry));
  }
  return entries;
}

// Whether the mount shows the directory that it covers.
bool is_bound_onto_itself(const MountEntry& mount, const MountEntry& parent) {
  return mount.device == parent.device && is_beneath(mount.point, parent.point) &&
         mount.root == parent.root + mount.point.substr(parent.point.size());
}

MountTable disks_in(std::string_view mountinfo) {
  const std::map<std::string, MountEntry> entries = parse_mount_entries(mountinfo);
  MountTable disks;
  for (const auto& [id, mount] : entries) {
    const auto parent = entries.find(mount.parent_id);
    if (parent != entries.end() && is_bound_onto_itself(mount, parent->second)) continue;
    if (!mount.point.empty()) disks.mounted.insert(mount.point);
  }
  return disks;
}

}  // namespace

MountTable MountTable::parse(std::string_view fstab, std::string_view mounts) {
  MountTable table;
  table.mounted = mount_points_in(std::string{mounts});
  for (const std::string& point : mount_points_in(std::string{fstab})) {
    if (point.size() > 1 && point.front() == '/') table.expected.insert(point);
  }
  return table;
}

MountTable MountTable::load() {
  const std::string fstab = read_mount_file("/etc/fstab");
  MountTable table = parse(fstab, read_mount_file("/proc/self/mounts"));
  const std::string mountinfo = read_mount_file("/proc/self/mountinfo");
  if (mountinfo.empty()) return table;
  // The sandbox's bind mount does not replace the disk that /etc/fstab lists. An entry that selects
  // a directory can look the same when it is mounted, so any mount counts for it.
  const std::set<std::string> directories = mount_points_in(fstab, selects_directory);
  const MountTable disks = disks_in(mountinfo);
  for (const std::string& point : table.expected) {
    if (!directories.contains(point) && !disks.mounted.contains(point)) table.mounted.erase(point);
  }
  return table;
}

std::optional<std::string> MountTable::mount_point_of(std::string_view path) const {
  std::optional<std::string> innermost;
  for (const std::string& point : mounted) {  // parents sort first
    if (point != "/" && is_beneath(path, point)) innermost = point;
  }
  return innermost;
}

std::optional<std::string> find_disk_mount_point(std::string_view path,
                                                 std::string_view mountinfo) {
  return disks_in(mountinfo).mount_point_of(path);
}

std::optional<std::string> load_disk_mount_point(std::string_view path) {
  return find_disk_mount_point(path, read_mount_file("/proc/self/mountinfo"));
}

bool is_beneath(std::string_view path, std::string_view directory) {
  return path == directory ||
         (path.starts_with(directory) && path.substr(directory.size()).starts_with('/'));
}

std::optional<std::string> MountTable::unmounted_point(std::string_view path) const {
  for (const std::string& point : expected) {
    if (is_beneath(path, point) && !mounted.contains(point)) return point;
  }
  return std::nullopt;
}

}  // namespace predastore::drives
