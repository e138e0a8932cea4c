#include "s3/feed/feed_readers.h"

namespace predastore::s3 {

S3Result<FeedReaders::Slot> FeedReaders::admit(const std::string& account) {
  const std::lock_guard lock(mutex_);
  // An account leaves as many slots free as it holds, so a few accounts cannot take them all.
  if (accounts_.count(account) >= readers_max_ - accounts_.size())
    return S3Error{S3Code::SlowDown,
                   "Too many clients are reading change feeds on this node. Close unused readers, "
                   "or use another node."};
  const auto entry = accounts_.insert(account);
  const auto release = [this, entry](const void*) {
    const std::lock_guard releasing(mutex_);
    accounts_.erase(entry);
  };
  return Slot{&*entry, release};
}

}  // namespace predastore::s3
