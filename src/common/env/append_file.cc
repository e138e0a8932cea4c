#include "env/append_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

#include "env/temporary_process.h"

namespace predastore {
namespace {

bool is_to_try_again(IoMonitor& monitor, int number) {
  if (number == ENOSPC || number == EDQUOT) return monitor.make_room();
  return number == EINTR || (is_want_of_means(number) && monitor.wait_for_means());
}

}  // namespace

Result<std::unique_ptr<AppendFile>> AppendFile::create(std::string path,
                                                       std::shared_ptr<IoMonitor> monitor) {
  PREDA_CHECK(monitor->available());
  const IoMonitor::Call call{*monitor, "create"};
  for (;;) {
    const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd >= 0)
      return std::unique_ptr<AppendFile>{
          new AppendFile(std::move(path), Descriptor{fd}, std::move(monitor))};
    const int number = errno;
    if (!is_to_try_again(*monitor, number)) return error_of(number, "create " + path);
  }
}

// Always at the place that it counts for, so that a write that was cut off can be done again.
Result<void> AppendFile::append(std::string_view bytes) {
  PREDA_CHECK(monitor_->available());
  const IoMonitor::Call call{*monitor_, "write"};
  std::uint64_t done = 0;
  while (done < bytes.size()) {
    const ssize_t count = ::pwrite(file_.get(), bytes.data() + done, bytes.size() - done,
                                   static_cast<off_t>(size_bytes_ + done));
    if (count >= 0) {
      done += static_cast<std::uint64_t>(count);
      continue;
    }
    const int number = errno;
    if (!is_to_try_again(*monitor_, number)) return error_of(number, "write " + path_);
  }
  size_bytes_ += done;
  return {};
}

Result<void> AppendFile::sync() {
  PREDA_CHECK(monitor_->available());
  const IoMonitor::Call call{*monitor_, "sync"};
  if (!is_temporary_process() && ::fdatasync(file_.get()) != 0)
    return error_of(errno, "sync " + path_);
  return {};
}

Result<void> AppendFile::truncate(std::uint64_t size_bytes) {
  PREDA_CHECK(monitor_->available());
  const IoMonitor::Call call{*monitor_, "truncate"};
  if (::ftruncate(file_.get(), static_cast<off_t>(size_bytes)) != 0)
    return error_of(errno, "truncate " + path_);
  size_bytes_ = size_bytes;
  return {};
}

}  // namespace predastore
