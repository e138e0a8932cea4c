#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/buffer.h"
#include "base/result.h"

// Reads another program's files, which are not trusted. All calls block, and work on any thread.
namespace predastore {

class Descriptor;

struct ReadOnlyFile {
  std::shared_ptr<const Descriptor> descriptor;
  std::uint64_t size_bytes = 0;
  std::int64_t modified_ns = 0;

  // Corruption if the file ends before the range does.
  Result<void> read_into(std::uint64_t offset_bytes, MutableByteSpan bytes) const;
  Result<std::string> read(std::uint64_t offset_bytes, std::size_t count) const;
  bool has_changed() const;  // since it was opened
};

enum class EntryKind : std::uint8_t { file, directory, other };
using EntryVisitor = std::function<bool(std::string_view name, EntryKind kind)>;  // false: stop

// No relative path leads out of the root: each component is opened separately, and neither ".." nor
// a symbolic link is followed. Errors do not repeat the path:
//   NotFound      also for a file in place of a directory, and the reverse
//   Unauthorized  a symbolic link, a special file, or an excluded one
class ReadOnlyTree {
 public:
  // `excluded` files and directories are recognized by inode, so under any name.
  static Result<ReadOnlyTree> open(const std::string& root,
                                   const std::vector<std::string>& excluded);

  const std::string& root() const { return root_; }
  // Also excludes each directory that has an entry with one of these names.
  void exclude_marked(std::vector<std::string> markers) { markers_ = std::move(markers); }
  bool is_within_excluded() const;

  Result<ReadOnlyFile> open_file(std::string_view path) const { return open_entry(path, false); }
  Result<ReadOnlyFile> open_directory(std::string_view path) const {
    return open_entry(path, true);
  }
  // In no order. The empty path is the root.
  Result<void> list(std::string_view path, const EntryVisitor& visit) const;

 private:
  Result<ReadOnlyFile> open_entry(std::string_view path, bool is_directory) const;
  Result<ReadOnlyFile> open_child(int parent, const std::string& name, bool is_directory) const;
  bool is_marked(int parent, const std::string& directory) const;

  std::string root_;
  std::vector<std::string> markers_;
  std::shared_ptr<const Descriptor> descriptor_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> excluded_;  // device and inode
};

}  // namespace predastore
