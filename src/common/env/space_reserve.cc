#include "env/space_reserve.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <optional>

#include "env/file.h"
#include "env/open_path.h"
#include "env/temporary_process.h"

namespace predastore {
namespace {

// A small file system gives less: all parts together take a sixty-fourth of it.
constexpr std::uint64_t kShareOfAll = 1024;
constexpr std::uint64_t kPartMinBytes = 256u << 10;
constexpr std::uint64_t kFreeParts = 4;  // so much room is always free
constexpr std::uint64_t kInodesMin = 64;

struct Room {
  std::uint64_t part_bytes = 0;
  std::uint64_t free_bytes = 0;
  bool has_inodes = true;
};

// None: the file system cannot be asked or is memory, or the data is temporary.
std::optional<Room> room_of(const std::string& directory) {
  if (is_temporary_process()) return std::nullopt;
  struct statfs kind{};
  if (::statfs(directory.c_str(), &kind) != 0 || kind.f_type == TMPFS_MAGIC) return std::nullopt;
  struct statvfs info{};
  if (::statvfs(directory.c_str(), &info) != 0) return std::nullopt;
  Room room;
  room.part_bytes = std::clamp<std::uint64_t>(info.f_blocks * info.f_frsize / kShareOfAll,
                                              kPartMinBytes, SpaceReserve::kPartMaxBytes);
  room.free_bytes = static_cast<std::uint64_t>(info.f_bavail) * info.f_frsize;
  room.has_inodes = has_free_inodes(info, kInodesMin);
  return room;
}

bool is_short(const Room& room) {
  return room.free_bytes < kFreeParts * room.part_bytes || !room.has_inodes;
}

// False: no room after all, or the file system cannot allocate.
bool allocate(const std::string& path, std::uint64_t size_bytes) {
  const Descriptor file{::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)};
  if (file.get() < 0) return false;
  if (::fallocate(file.get(), 0, 0, static_cast<off_t>(size_bytes)) == 0) return true;
  const bool is_full = errno == ENOSPC || errno == EDQUOT;
  if (is_full) (void)::unlink(path.c_str());
  return !is_full;  // the file itself still keeps an inode
}

}  // namespace

std::string SpaceReserve::path_of(int part) const {
  return directory_ + "/reserve/" + std::to_string(part);
}

bool SpaceReserve::remove_one() {
  for (int part = kParts - 1; part >= 0; --part) {
    if (::unlink(path_of(part).c_str()) == 0) return true;
  }
  return false;
}

bool SpaceReserve::release(std::size_t write_bytes) {
  const std::lock_guard lock(mutex_);
  is_whole_ = false;
  has_refused_ = true;
  return write_bytes <= write_max_bytes_ && remove_one();
}

bool SpaceReserve::is_there_room(std::uint64_t size_bytes) const {
  const std::string probe = directory_ + "/reserve/probe";
  const bool is_allocated = allocate(probe, size_bytes);
  (void)::unlink(probe.c_str());
  return is_allocated;
}

void SpaceReserve::tend() {
  const std::lock_guard lock(mutex_);
  auto room = room_of(directory_);
  if (!room) {  // nothing is kept here: the next write tells
    has_refused_ = false;
    is_whole_ = true;
    return;
  }
  // Some file systems show what was freed only seconds later: no more than is needed goes at once.
  for (std::uint64_t i = 0; i < kFreeParts && is_short(*room); ++i) {
    is_whole_ = false;
    if (!remove_one()) return;
    room = room_of(directory_);
    if (!room) return;
  }
  (void)::mkdir((directory_ + "/reserve").c_str(), 0700);
  if (has_refused_ && is_there_room(kFreeParts * room->part_bytes)) has_refused_ = false;
  std::uint64_t missing = 0;
  for (int part = 0; part < kParts; ++part) {
    if (::access(path_of(part).c_str(), F_OK) != 0) ++missing;
  }
  // All at once and with room to spare, or the next tend() would give it back.
  if (missing > 0 && room->free_bytes < (missing + 2 * kFreeParts) * room->part_bytes) {
    is_whole_ = false;
    return;
  }
  for (int part = 0; part < kParts && missing > 0; ++part) {
    if (::access(path_of(part).c_str(), F_OK) == 0) continue;
    if (!allocate(path_of(part), room->part_bytes)) return;
  }
  is_whole_ = !is_short(*room) && !has_refused_;
}

}  // namespace predastore
