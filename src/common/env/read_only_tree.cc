#include "env/read_only_tree.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "base/parse.h"
#include "env/open_path.h"

namespace predastore {
namespace {

Error tree_error(int number) {
  const bool is_absent = number == ENOENT || number == ENAMETOOLONG;
  return make_error(is_absent ? ErrorCode::NotFound : ErrorCode::Io,
                    std::generic_category().message(number));
}

std::int64_t modified_ns_of(const struct stat& info) {
  return std::clamp<std::int64_t>(info.st_mtim.tv_sec, 0, 9'000'000'000) * 1'000'000'000 +
         info.st_mtim.tv_nsec;
}

Result<void> check_entry_kind(const struct stat& info, bool is_directory) {
  if (S_ISLNK(info.st_mode))
    return make_error(ErrorCode::Unauthorized, "symbolic links are not followed");
  if (!S_ISDIR(info.st_mode) && !S_ISREG(info.st_mode))
    return make_error(ErrorCode::Unauthorized, "it is not a regular file");
  if (S_ISDIR(info.st_mode) != is_directory) return tree_error(ENOENT);
  return {};
}

Result<void> check_child_kind(int parent, const std::string& name, bool is_directory) {
  struct stat info{};
  if (::fstatat(parent, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) return tree_error(errno);
  return check_entry_kind(info, is_directory);
}

// Some file systems do not report the type.
EntryKind entry_kind_of(int parent, const dirent& entry) {
  const bool is_unknown = entry.d_type == DT_UNKNOWN;
  if (entry.d_type == DT_DIR || (is_unknown && check_child_kind(parent, entry.d_name, true)))
    return EntryKind::directory;
  if (entry.d_type == DT_REG || (is_unknown && check_child_kind(parent, entry.d_name, false)))
    return EntryKind::file;
  return EntryKind::other;
}

// These expose the memory and the environment of processes.
bool is_kernel_file(int fd) {
  struct statfs info{};
  return ::fstatfs(fd, &info) == 0 &&
         (info.f_type == PROC_SUPER_MAGIC || info.f_type == SYSFS_MAGIC);
}

}  // namespace

Result<void> ReadOnlyFile::read_into(std::uint64_t offset_bytes, MutableByteSpan bytes) const {
  while (!bytes.empty()) {
    const ssize_t count =
        ::pread(descriptor->get(), bytes.data(), bytes.size(), static_cast<off_t>(offset_bytes));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return tree_error(errno);
    if (count == 0) return make_error(ErrorCode::Corruption, "the file is truncated");
    bytes = bytes.subspan(static_cast<std::size_t>(count));
    offset_bytes += static_cast<std::uint64_t>(count);
  }
  return {};
}

Result<std::string> ReadOnlyFile::read(std::uint64_t offset_bytes, std::size_t count) const {
  std::string bytes(count, '\0');
  PREDA_CHECK(read_into(offset_bytes, std::as_writable_bytes(std::span{bytes})));
  return bytes;
}

bool ReadOnlyFile::has_changed() const {
  struct stat info{};
  return ::fstat(descriptor->get(), &info) != 0 || modified_ns_of(info) != modified_ns ||
         std::cmp_not_equal(info.st_size, size_bytes);
}

Result<ReadOnlyTree> ReadOnlyTree::open(const std::string& root,
                                        const std::vector<std::string>& excluded) {
  const int fd = ::open(root.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return tree_error(errno);
  ReadOnlyTree tree;
  tree.descriptor_ = std::make_shared<Descriptor>(fd);
  tree.root_ = root;
  for (const std::string& path : excluded) {
    struct stat info{};
    if (::stat(path.c_str(), &info) == 0) tree.excluded_.emplace(info.st_dev, info.st_ino);
  }
  return tree;
}

bool ReadOnlyTree::is_marked(int parent, const std::string& directory) const {
  return std::ranges::any_of(markers_, [&](const std::string& marker) {
    struct stat info{};
    return ::fstatat(parent, (directory + "/" + marker).c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0;
  });
}

bool ReadOnlyTree::is_within_excluded() const {
  std::pair<std::uint64_t, std::uint64_t> child;
  for (std::string path = ".";; path += "/..") {
    struct stat info{};
    if (::fstatat(descriptor_->get(), path.c_str(), &info, 0) != 0) return true;
    const std::pair<std::uint64_t, std::uint64_t> id{info.st_dev, info.st_ino};
    if (excluded_.contains(id) || is_marked(descriptor_->get(), path)) return true;
    if (std::exchange(child, id) == id) return false;
  }
}

Result<ReadOnlyFile> ReadOnlyTree::open_child(int parent, const std::string& name,
                                              bool is_directory) const {
  // Opening a device can have effects.
  if (!is_directory) {
    PREDA_CHECK(check_child_kind(parent, name, false));
  }
  constexpr int kFlags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
  const int fd = ::openat(parent, name.c_str(), kFlags | (is_directory ? O_DIRECTORY : 0));
  if (fd < 0) {
    const int number = errno;
    PREDA_CHECK(check_child_kind(parent, name, is_directory));
    return tree_error(number);
  }
  auto descriptor = std::make_shared<Descriptor>(fd);
  struct stat info{};
  if (::fstat(fd, &info) != 0) return tree_error(errno);
  PREDA_CHECK(check_entry_kind(info, is_directory));
  if (excluded_.contains({info.st_dev, info.st_ino}) ||
      (is_directory ? is_marked(fd, ".") : info.st_blocks == 0 && is_kernel_file(fd)))
    return make_error(ErrorCode::Unauthorized, "it belongs to a node");
  return ReadOnlyFile{std::move(descriptor), static_cast<std::uint64_t>(info.st_size),
                      modified_ns_of(info)};
}

Result<ReadOnlyFile> ReadOnlyTree::open_entry(std::string_view path, bool is_directory) const {
  ReadOnlyFile entry{descriptor_};
  if (path.empty() && !is_directory) return tree_error(ENOENT);
  while (!path.empty()) {
    const std::string name{take_until(path, '/')};
    if (name == "." || name == ".." || name.find('\0') != std::string::npos)
      return tree_error(ENOENT);
    PREDA_TRY(entry, open_child(entry.descriptor->get(), name, is_directory || !path.empty()));
  }
  return entry;
}

Result<void> ReadOnlyTree::list(std::string_view path, const EntryVisitor& visit) const {
  PREDA_TRY(const ReadOnlyFile directory, open_directory(path));
  // The stream needs its own position, because threads share the root.
  const int fd = ::openat(directory.descriptor->get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return tree_error(errno);
  const std::unique_ptr<DIR, int (*)(DIR*)> stream{::fdopendir(fd), ::closedir};
  if (stream == nullptr) {
    const Descriptor unowned{fd};
    return tree_error(errno);
  }
  for (;;) {
    errno = 0;
    const dirent* entry = ::readdir(stream.get());
    if (entry == nullptr) return errno == 0 ? Result<void>{} : tree_error(errno);
    const std::string_view name = entry->d_name;
    if (name != "." && name != ".." && !visit(name, entry_kind_of(fd, *entry))) return {};
  }
}

}  // namespace predastore
