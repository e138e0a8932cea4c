#pragma once

#include <set>

#include "volume/volume.h"

namespace predastore::volume {

// Returns the keys of a bucket in the order of S3. It holds a bounded window of each directory on
// the current path, and reads a larger directory again for each window. One thread at a time.
class KeyWalk {
 public:
  struct Options {
    std::string prefix{};  // empty, or ends in a slash
    std::string after{};
    std::size_t window_names = 65'536;  // up to 16 times more in a very large directory
  };
  KeyWalk(VolumePtr volume, std::string bucket, Options options);

  // The next key with versions or leftovers, or none at the end. A subdirectory that cannot be
  // listed is a key with an obstacle.
  Result<std::optional<Key>> next();

 private:
  using Name = std::pair<std::string, bool>;  // true: a prefix, which follows the equal key
  struct Level {
    std::string prefix;
    Name last{};
    std::set<Name> window{};
    bool has_more = true;
    unsigned reads = 0;
  };

  void enter(std::string prefix);
  Result<void> fill(Level& level) const;

  VolumePtr volume_;
  std::string bucket_;
  Options options_;
  std::vector<Level> levels_;
  std::string last_key_;
  bool was_unreadable_ = true;  // the last key, or unknown
};

}  // namespace predastore::volume
