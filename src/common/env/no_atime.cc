#include "env/no_atime.h"

#include <dirent.h>
#include <fcntl.h>

#include <cerrno>
#include <string_view>

namespace predastore {

int open_without_atime(const std::string& path, int flags) {
  if ((flags & O_ACCMODE) == O_RDONLY) {
    const int fd = ::open(path.c_str(), flags | O_NOATIME, 0600);
    if (fd >= 0 || errno != EPERM) return fd;
  }
  return ::open(path.c_str(), flags, 0600);
}

std::vector<std::string> list_without_atime(const std::string& directory, std::error_code& error) {
  std::vector<std::string> names;
  DIR* const stream = ::opendir(directory.c_str());
  if (stream == nullptr) {
    error.assign(errno, std::generic_category());
    return names;
  }
  if (const int fd = ::dirfd(stream); fd >= 0) (void)::fcntl(fd, F_SETFL, O_NOATIME);
  for (;;) {
    errno = 0;
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread uses this stream
    const dirent* const entry = ::readdir(stream);
    if (entry == nullptr) break;
    const std::string_view name{&entry->d_name[0]};
    if (name != "." && name != "..") names.emplace_back(name);
  }
  error.assign(errno, std::generic_category());
  ::closedir(stream);
  return names;
}

}  // namespace predastore
