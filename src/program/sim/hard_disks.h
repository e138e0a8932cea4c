#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "env/clock.h"

namespace predastore::sim {

// The timing of hard disks. Each directory in `parent` is one disk that serves its requests in
// order. A request costs a seek unless it continues the previous one. There is no cache and no
// read-ahead.
class HardDisks {
 public:
  struct Options {
    std::string parent;  // ends with a slash
    Duration seek = 8ms;
    double bytes_per_second = 200e6;
  };
  struct Extent {
    std::uint64_t offset_bytes = 0;
    std::uint64_t size_bytes = 0;  // 0: a sync or another operation, which always costs a seek
  };
  explicit HardDisks(Options options) : options_(std::move(options)) {}

  // When the request completes. None if the path is not on one of the disks.
  std::optional<Instant> schedule(const std::string& path, Extent extent, Instant now) {
    if (!path.starts_with(options_.parent)) return std::nullopt;
    Head& head = heads_[path.substr(0, path.find('/', options_.parent.size()))];
    const bool is_sequential =
        extent.size_bytes > 0 && path == head.path && extent.offset_bytes == head.offset_bytes;
    const std::chrono::duration<double> transfer{static_cast<double>(extent.size_bytes) /
                                                 options_.bytes_per_second};
    head.idle_at = std::max(head.idle_at, now) + (is_sequential ? Duration{} : options_.seek) +
                   std::chrono::duration_cast<Duration>(transfer);
    if (extent.size_bytes > 0) {
      head.path = path;
      head.offset_bytes = extent.offset_bytes + extent.size_bytes;
    }
    return head.idle_at;
  }

 private:
  struct Head {
    Instant idle_at{};
    std::string path;
    std::uint64_t offset_bytes = 0;
  };

  Options options_;
  std::map<std::string, Head> heads_;
};

}  // namespace predastore::sim
