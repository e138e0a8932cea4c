#include "copy/directory/directory_access.h"

#include <algorithm>
#include <utility>

#include "env/thread_pool.h"

namespace predastore::copy {
namespace {

constexpr std::size_t kDirectoryThreads = 16;
constexpr std::size_t kOpenListingsMax = 12;  // eight passes, and the counts of four

}  // namespace

Blocking& DirectoryAccess::threads() {
  const std::scoped_lock lock{mutex_};
  if (threads_ == nullptr) threads_ = std::make_unique<ThreadPool>(kDirectoryThreads);
  return *threads_;
}

Result<volume::VolumePtr> DirectoryAccess::open(const DirectorySpec& spec) {
  Result<volume::VolumePtr> opened = volume::open_volume(spec.paths, excluded_, static_key_);
  if (opened && spec.deployment && spec.deployment != (*opened)->deployment())
    opened = make_error(
        ErrorCode::NotFound,
        "the directories hold other drives than at the start of the import. Check the mounts");
  const std::scoped_lock lock{mutex_};
  volumes_.erase(spec.paths);
  // A rotated key has a new inode, which only a newly opened tree excludes.
  if (opened && !(*opened)->has_plain_files()) volumes_.emplace(spec.paths, *opened);
  return opened;
}

Result<volume::VolumePtr> DirectoryAccess::reuse(const DirectorySpec& spec) {
  if (const std::scoped_lock lock{mutex_};
      volumes_.contains(spec.paths) && volumes_.at(spec.paths)->deployment() == spec.deployment)
    return volumes_.at(spec.paths);
  return open(spec);
}

void DirectoryAccess::keep(OpenListing listing) {
  const std::scoped_lock lock{mutex_};
  listings_.emplace_back(std::move(listing)).is_idle = false;
  if (listings_.size() > kOpenListingsMax) listings_.pop_front();
}

std::optional<OpenListing> DirectoryAccess::take(const std::string& token) {
  const std::scoped_lock lock{mutex_};
  const auto found = std::ranges::find(listings_, token, &OpenListing::token);
  if (found == listings_.end()) return std::nullopt;
  OpenListing listing = std::move(*found);
  listings_.erase(found);
  return listing;
}

void DirectoryAccess::sweep() {
  const std::scoped_lock lock{mutex_};
  volumes_.clear();
  listings_.remove_if([](const OpenListing& each) { return each.is_idle; });
  for (OpenListing& listing : listings_) listing.is_idle = true;
}

}  // namespace predastore::copy
