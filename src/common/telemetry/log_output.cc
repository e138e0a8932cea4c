#include "telemetry/log_output.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <utility>

namespace predastore::telemetry {
namespace {

constexpr std::size_t kQueueBytesMax = 1024 * 1024;
constexpr std::size_t kErrorBytesMax = 256 * 1024;  // besides, for errors
constexpr std::size_t kGatheredBytesMax = 64 * 1024;
constexpr std::chrono::milliseconds kGatheredFor{100};

std::uint64_t lines_in(std::string_view text) {
  return static_cast<std::uint64_t>(std::ranges::count(text, '\n'));
}

}  // namespace

LogOutput::~LogOutput() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void LogOutput::write(std::string_view line, Kind kind) {
  const std::lock_guard lock(mutex_);
  if (!thread_.joinable()) {
    dropped_count_ += lines_in(write_now(line));
    return;
  }
  const std::size_t room = kQueueBytesMax + (kind == Kind::error ? kErrorBytesMax : 0);
  if (waiting_.size() + line.size() > room) {
    ++dropped_count_;
    ++untold_count_;
    return;
  }
  const bool is_first = waiting_.empty();
  const bool was_urgent = is_urgent_;
  waiting_ += line;
  is_urgent_ = was_urgent || kind != Kind::frequent || waiting_.size() >= kGatheredBytesMax;
  if (is_first || is_urgent_ != was_urgent) changed_.notify_all();
}

void LogOutput::start_thread() {
  const std::lock_guard lock(mutex_);
  if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
}

bool LogOutput::flush(std::chrono::milliseconds patience) {
  std::unique_lock lock(mutex_);
  if (!thread_.joinable()) return true;
  is_urgent_ = true;
  changed_.notify_all();
  return written_.wait_for(lock, patience, [this] { return waiting_.empty() && !is_writing_; });
}

void LogOutput::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return !waiting_.empty() || is_stopping_; });
    if (waiting_.empty()) return;
    changed_.wait_for(lock, kGatheredFor, [this] { return is_urgent_ || is_stopping_; });
    write_waiting(lock);
  }
}

// Lines are dropped behind those that wait, and so the line that tells of them comes last.
void LogOutput::write_waiting(std::unique_lock<std::mutex>& lock) {
  under_way_.clear();
  under_way_.swap(waiting_);
  const std::uint64_t told_count = std::exchange(untold_count_, 0);
  is_urgent_ = false;
  is_writing_ = true;
  lock.unlock();
  if (told_count > 0) under_way_ += tell_dropped_(told_count);
  std::uint64_t lost_count = lines_in(write_now(under_way_));
  lock.lock();
  is_writing_ = false;
  if (lost_count > 0) {
    if (told_count > 0) --lost_count;
    dropped_count_ += lost_count;
    untold_count_ += lost_count + told_count;
  }
  written_.notify_all();
}

// Whole lines a call, so that lines of several processes on one pipe do not mix.
std::string_view LogOutput::write_now(std::string_view lines) {
  // If the file cannot be opened, logging continues in the renamed file.
  if (is_reopen_requested_.exchange(false) && !file_.path.empty()) (void)open_file();
  make_room(lines.size());
  while (!lines.empty()) {
    const ssize_t written = ::write(fd_, lines.data(), lines.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0 && errno == EAGAIN) {  // somebody else has made it non-blocking
      pollfd output{fd_, POLLOUT, 0};
      (void)::poll(&output, 1, -1);
      continue;
    }
    if (written <= 0) break;
    lines.remove_prefix(static_cast<std::size_t>(written));
  }
  return lines;
}

bool LogOutput::set_file(const std::string& path, std::uint64_t max_bytes) {
  const std::lock_guard lock(mutex_);
  file_ = File{path, max_bytes, 0};
  return path.empty() || open_file();
}

// Whatever else writes to the descriptor goes to the file as well: a crash, a library.
bool LogOutput::open_file() {
  const int opened = ::open(file_.path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  if (opened < 0) return false;
  struct stat info{};
  file_.size_bytes = ::fstat(opened, &info) == 0 ? static_cast<std::uint64_t>(info.st_size) : 0;
  const bool is_done = ::dup2(opened, fd_) >= 0;
  ::close(opened);
  return is_done;
}

// If no new file can be made, the old one grows on.
void LogOutput::make_room(std::size_t more_bytes) {
  file_.size_bytes += more_bytes;
  if (file_.path.empty() || file_.size_bytes <= file_.max_bytes) return;
  const std::string older = file_.path + ".1";
  if (std::rename(file_.path.c_str(), older.c_str()) != 0 || !open_file()) file_.size_bytes = 0;
  file_.size_bytes += more_bytes;
}

}  // namespace predastore::telemetry
