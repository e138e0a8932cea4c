#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <mutex>
#include <string>
#include <utility>

namespace predastore {

// Space and inodes that are kept allocated in files of a directory of their own. When another
// program fills the file system, they go back to it one by one, so that deletes, the metadata and
// a start still work. They are allocated again when there is room. Nothing is made before the first
// tend(). Any thread; all calls but is_whole() and has_refused() block.
class SpaceReserve {
 public:
  // In `directory`/reserve; the directory is there before tend() is called.
  // A write of more than `write_max_bytes` is refused rather than given room: on a drive of shards
  // that is new data of clients.
  explicit SpaceReserve(std::string directory,
                        std::size_t write_max_bytes = std::numeric_limits<std::size_t>::max())
      : directory_(std::move(directory)), write_max_bytes_(write_max_bytes) {}
  SpaceReserve(const SpaceReserve&) = delete;
  SpaceReserve& operator=(const SpaceReserve&) = delete;

  // Gives a part back after a call (a write of so many bytes) has failed for want of room. False:
  // there is none left.
  bool release(std::size_t write_bytes = 0);
  // To be called every few seconds and before anything is opened: sees to it that some room is
  // always free, and allocates again what was given back.
  void tend();
  // False while a part was given back: the file system is full.
  bool is_whole() const { return is_whole_; }
  // Since a write was refused, until there is room for some MiB again. Where a quota is met,
  // nothing else tells: the file system has room.
  bool has_refused() const { return has_refused_; }

  static constexpr std::uint64_t kPartMaxBytes = 2u << 20;
  static constexpr int kParts = 16;

 private:
  std::string path_of(int part) const;
  bool remove_one();
  bool is_there_room(std::uint64_t size_bytes) const;

  const std::string directory_;
  const std::size_t write_max_bytes_;
  std::mutex mutex_;
  std::atomic<bool> is_whole_ = true;
  std::atomic<bool> has_refused_ = false;
};

}  // namespace predastore
