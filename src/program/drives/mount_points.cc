#include "drives/mount_points.h"

#include <mntent.h>

#include <cstdio>
#include <set>

#include "env/text_file.h"

namespace predastore::drives {
namespace {

// `text` has the format of fstab(5).
std::set<std::string> mount_points_in(std::string text) {
  std::set<std::string> found;
  FILE* const stream = ::fmemopen(text.data(), text.size(), "r");
  if (stream == nullptr) return found;
  std::string line(text.size() + 2, '\0');
  mntent entry{};
  while (::getmntent_r(stream, &entry, line.data(), static_cast<int>(line.size())) != nullptr)
    found.insert(entry.mnt_dir);
  (void)std::fclose(stream);
  return found;
}

std::string read_mount_file(const char* path) {
  auto text = load_text(path);
  return text ? *std::move(text) : std::string{};
}

}  // namespace

MountTable MountTable::parse(std::string_view fstab, std::string_view mounts) {
  MountTable table;
  table.mounted = mount_points_in(std::string{mounts});
  for (std::string point : mount_points_in(std::string{fstab})) {
    while (point.size() > 1 && point.back() == '/') point.pop_back();
    if (point.size() > 1 && point.front() == '/') table.expected.insert(point);
  }
  return table;
}

MountTable MountTable::load() {
  return parse(read_mount_file("/etc/fstab"), read_mount_file("/proc/self/mounts"));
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

std::optional<std::string> MountTable::unmounted_point(std::string_view path) const {
  for (const std::string& point : expected) {
    if (is_beneath(path, point) && !mounted.contains(point)) return point;
  }
  return std::nullopt;
}

}  // namespace predastore::drives
