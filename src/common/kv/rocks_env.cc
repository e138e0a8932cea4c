#include "kv/rocks_env.h"

#include <rocksdb/file_system.h>

#include <array>
#include <cerrno>
#include <deque>
#include <filesystem>
#include <mutex>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "env/append_file.h"
#include "env/open_path.h"
#include "env/temporary_process.h"
#include "env/thread_pool.h"
#include "kv/rocks_damage.h"

namespace predastore::kv {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

IOStatus status_of(const Result<void>& result) {
  if (result) return IOStatus::OK();
  if (result.error().code == ErrorCode::NoSpace) return IOStatus::NoSpace(result.error().detail);
  IOStatus status = IOStatus::IOError(result.error().detail);
  status.SetRetryable(result.error().code == ErrorCode::Unavailable);
  return status;
}

// RocksDB takes most errors for the end of the database, so what fails for want of descriptors or
// memory is done again until it works. A file's sync cannot be done again: RocksDB repeats the
// whole flush or compaction when the error is marked as retryable.
template <class Call>
IOStatus with_means(IoMonitor& monitor, Call call) {
  for (;;) {
    errno = 0;
    IOStatus status = call();
    if (status.ok() || !is_want_of_means(errno) || !monitor.wait_for_means()) return status;
  }
}

// The priority of the background job on this thread; USER on all other threads.
thread_local rocksdb::Env::Priority job_priority = rocksdb::Env::USER;

bool is_compaction_thread() {
  return job_priority != rocksdb::Env::USER && job_priority != rocksdb::Env::HIGH;
}

// The tables and blob files that the compaction on this thread has created.
thread_local std::vector<std::string> compaction_outputs;

// A compaction installs nothing after a failed write. RocksDB deletes its files only when the
// running flush has ended, but that flush may be waiting for their space.
void release_compaction_outputs() {
  std::error_code ignored;
  for (const std::string& path : compaction_outputs) std::filesystem::resize_file(path, 0, ignored);
}

// Repeats a write that must not fail until the file system has space. A compaction's output does
// not wait: it may be what fills the file system, and RocksDB retries the compaction later.
// The manifest waits on every thread, because a failed update also fails the next flush.
struct SpaceWait {
  bool is_compaction_output() const { return is_table && is_compaction_thread(); }

  template <class Write>
  auto retry(Write write) const {
    const bool may_wait =
        is_manifest || job_priority == rocksdb::Env::HIGH || (is_compaction_thread() && !is_table);
    for (;;) {
      auto result = write();
      const bool is_full = !result && result.error().code == ErrorCode::NoSpace;
      if (is_full && is_compaction_output()) release_compaction_outputs();
      if (!is_full || !may_wait || !space->waits || !monitor->wait_for_means()) return result;
    }
  }

  std::shared_ptr<IoMonitor> monitor;
  std::shared_ptr<const SpacePolicy> space;
  bool is_table = false;
  bool is_manifest = false;  // of the database itself, not of a checkpoint
};

class WrittenFile final : public rocksdb::FSWritableFile {
 public:
  WrittenFile(std::unique_ptr<AppendFile> file, SpaceWait wait)
      : file_(std::move(file)), wait_(std::move(wait)) {}

  using rocksdb::FSWritableFile::Append;
  IOStatus Append(const Slice& data, const IOOptions&, IODebugContext*) override {
    return status_of(wait_.retry([&] { return file_->append({data.data(), data.size()}); }));
  }
  IOStatus Truncate(std::uint64_t size, const IOOptions&, IODebugContext*) override {
    return size == file_->size_bytes() ? IOStatus::OK() : status_of(file_->truncate(size));
  }
  IOStatus Close(const IOOptions&, IODebugContext*) override { return IOStatus::OK(); }
  IOStatus Flush(const IOOptions&, IODebugContext*) override { return IOStatus::OK(); }
  IOStatus Sync(const IOOptions&, IODebugContext*) override { return status_of(file_->sync()); }
  bool IsSyncThreadSafe() const override { return true; }
  std::uint64_t GetFileSize(const IOOptions&, IODebugContext*) override {
    return file_->size_bytes();
  }

 private:
  std::unique_ptr<AppendFile> file_;
  SpaceWait wait_;
};

class ReadFile final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  ReadFile(std::unique_ptr<rocksdb::FSRandomAccessFile>&& file, std::string path,
           std::shared_ptr<IoMonitor> monitor)
      : FSRandomAccessFileOwnerWrapper(std::move(file)),
        path_(std::move(path)),
        monitor_(std::move(monitor)) {}

  IOStatus Read(std::uint64_t offset, std::size_t size, const IOOptions& options, Slice* result,
                char* scratch, IODebugContext* context) const override {
    if (const auto available = monitor_->available(); !available) return status_of(available);
    const IoMonitor::Call call{*monitor_, "read index"};
    note_file_read(path_);
    return with_means(*monitor_, [&] {
      return FSRandomAccessFileOwnerWrapper::Read(offset, size, options, result, scratch, context);
    });
  }
  // Compactions read ahead with this call, which blocks on a drive that hangs.
  IOStatus Prefetch(std::uint64_t offset, std::size_t size, const IOOptions& options,
                    IODebugContext* context) override {
    if (const auto available = monitor_->available(); !available) return status_of(available);
    const IoMonitor::Call call{*monitor_, "read index"};
    return FSRandomAccessFileOwnerWrapper::Prefetch(offset, size, options, context);
  }

 private:
  std::string path_;
  std::shared_ptr<IoMonitor> monitor_;
};

class Directory final : public rocksdb::FSDirectoryWrapper {
 public:
  Directory(std::unique_ptr<rocksdb::FSDirectory>&& directory, std::shared_ptr<IoMonitor> monitor,
            std::shared_ptr<const SpacePolicy> space)
      : FSDirectoryWrapper(std::move(directory)),
        monitor_(std::move(monitor)),
        space_(std::move(space)) {}

  IOStatus FsyncWithDirOptions(const IOOptions& options, IODebugContext* context,
                               const rocksdb::DirFsyncOptions& what) override {
    if (const auto available = monitor_->available(); !available) return status_of(available);
    if (is_temporary_process()) return IOStatus::OK();
    const IoMonitor::Call call{*monitor_, "sync directory"};
    // RocksDB 9.11 never recovers from a failure of this step of an atomic flush.
    const bool is_flush = job_priority == rocksdb::Env::HIGH;
    for (;;) {
      IOStatus status = with_means(*monitor_, [&] {
        return FSDirectoryWrapper::FsyncWithDirOptions(options, context, what);
      });
      if (!status.IsNoSpace() || !is_flush || !space_->waits || !monitor_->wait_for_means())
        return status;
    }
  }

 private:
  std::shared_ptr<IoMonitor> monitor_;
  std::shared_ptr<const SpacePolicy> space_;
};

class Files final : public rocksdb::FileSystemWrapper {
 public:
  Files(const std::shared_ptr<rocksdb::FileSystem>& target, std::shared_ptr<IoMonitor> monitor,
        std::shared_ptr<const SpacePolicy> space)
      : FileSystemWrapper(target), monitor_(std::move(monitor)), space_(std::move(space)) {}
  const char* Name() const override { return "PredastoreFiles"; }

  IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions&,
                           std::unique_ptr<rocksdb::FSWritableFile>* result,
                           IODebugContext*) override {
    const SpaceWait wait{monitor_, space_, path.ends_with(".sst") || path.ends_with(".blob"),
                         path.starts_with(space_->directory + "/MANIFEST-")};
    if (wait.is_compaction_output() && space_->compactions->is_postponed())
      return IOStatus::NoSpace("postponed a compaction that does not fit");
    auto created = wait.retry([&] { return AppendFile::create(path, monitor_); });
    if (!created) return status_of(std::move(created).error());
    if (wait.is_compaction_output()) compaction_outputs.push_back(path);
    *result = std::make_unique<WrittenFile>(*std::move(created), wait);
    return IOStatus::OK();
  }
  IOStatus NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions& options,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                               IODebugContext* context) override {
    const IoMonitor::Call call{*monitor_, "open"};
    std::unique_ptr<rocksdb::FSRandomAccessFile> file;
    IOStatus status = with_means(*monitor_, [&] {
      return FileSystemWrapper::NewRandomAccessFile(path, options, &file, context);
    });
    if (status.ok()) *result = std::make_unique<ReadFile>(std::move(file), path, monitor_);
    return status;
  }
  IOStatus NewDirectory(const std::string& path, const IOOptions& options,
                        std::unique_ptr<rocksdb::FSDirectory>* result,
                        IODebugContext* context) override {
    std::unique_ptr<rocksdb::FSDirectory> directory;
    IOStatus status = with_means(*monitor_, [&] {
      return FileSystemWrapper::NewDirectory(path, options, &directory, context);
    });
    if (status.ok()) *result = std::make_unique<Directory>(std::move(directory), monitor_, space_);
    return status;
  }
  IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                             std::unique_ptr<rocksdb::FSSequentialFile>* result,
                             IODebugContext* context) override {
    return with_means(*monitor_, [&] {
      return FileSystemWrapper::NewSequentialFile(path, options, result, context);
    });
  }
  // A closing database deletes the tables that it does not know. After a drive was given up, its
  // path may lead to another disk.
  IOStatus DeleteFile(const std::string& path, const IOOptions& options,
                      IODebugContext* context) override {
    if (const auto available = monitor_->available(); !available) return status_of(available);
    return FileSystemWrapper::DeleteFile(path, options, context);
  }
  IOStatus RenameFile(const std::string& from, const std::string& to, const IOOptions& options,
                      IODebugContext* context) override {
    if (const auto available = monitor_->available(); !available) return status_of(available);
    return FileSystemWrapper::RenameFile(from, to, options, context);
  }
  IOStatus GetChildren(const std::string& path, const IOOptions& options,
                       std::vector<std::string>* result, IODebugContext* context) override {
    if (const auto available = monitor_->available(); !available) return status_of(available);
    return with_means(
        *monitor_, [&] { return FileSystemWrapper::GetChildren(path, options, result, context); });
  }
  IOStatus LockFile(const std::string& path, const IOOptions& options, rocksdb::FileLock** lock,
                    IODebugContext* context) override {
    return with_means(*monitor_,
                      [&] { return FileSystemWrapper::LockFile(path, options, lock, context); });
  }

 private:
  std::shared_ptr<IoMonitor> monitor_;
  std::shared_ptr<const SpacePolicy> space_;
};

// The jobs of one priority, by one thread. Flushes and compactions of one database are few.
class Jobs {
 public:
  struct Job {
    void (*run)(void*) = nullptr;
    void* argument = nullptr;
    void* tag = nullptr;
    void (*drop)(void*) = nullptr;
    rocksdb::Env::Priority priority = rocksdb::Env::LOW;
  };

  void add(Job job) {
    {
      const std::lock_guard lock(mutex_);
      jobs_.push_back(job);
    }
    thread_.run([this] { run_next(); });
  }
  int remove(const void* tag) {
    std::deque<Job> removed;
    {
      const std::lock_guard lock(mutex_);
      std::deque<Job> kept;
      for (const Job& job : jobs_) (job.tag == tag ? removed : kept).push_back(job);
      jobs_ = std::move(kept);
    }
    for (const Job& job : removed) {
      if (job.drop != nullptr) job.drop(job.argument);
    }
    return static_cast<int>(removed.size());
  }
  unsigned int size() const {
    const std::lock_guard lock(mutex_);
    return static_cast<unsigned int>(jobs_.size());
  }

 private:
  void run_next() {
    Job job;
    {
      const std::lock_guard lock(mutex_);
      if (jobs_.empty()) return;  // it was removed
      job = jobs_.front();
      jobs_.pop_front();
    }
    job_priority = job.priority;
    job.run(job.argument);
    compaction_outputs.clear();
  }

  mutable std::mutex mutex_;
  std::deque<Job> jobs_;
  ThreadPool thread_{1};
};

class Machine final : public rocksdb::EnvWrapper {
 public:
  Machine(std::shared_ptr<IoMonitor> monitor, std::shared_ptr<const SpacePolicy> space)
      : EnvWrapper(rocksdb::Env::Default()) {
    file_system_ =
        std::make_shared<Files>(target()->GetFileSystem(), std::move(monitor), std::move(space));
    system_clock_ = target()->GetSystemClock();
  }
  const char* Name() const override { return "PredastoreMachine"; }

  void Schedule(void (*run)(void*), void* argument, Priority priority, void* tag,
                void (*drop)(void*)) override {
    jobs_of(priority).add({run, argument, tag, drop, priority});
  }
  int UnSchedule(void* tag, Priority priority) override { return jobs_of(priority).remove(tag); }
  unsigned int GetThreadPoolQueueLen(Priority priority) const override {
    return (priority == HIGH ? high_ : low_).size();
  }
  int ReserveThreads(int, Priority) override { return 0; }
  int ReleaseThreads(int, Priority) override { return 0; }
  void SetBackgroundThreads(int, Priority) override {}
  int GetBackgroundThreads(Priority) override { return 1; }
  void IncBackgroundThreadsIfNeeded(int, Priority) override {}

 private:
  Jobs& jobs_of(Priority priority) { return priority == HIGH ? high_ : low_; }

  Jobs high_;  // flushes
  Jobs low_;
};

}  // namespace

Result<std::unique_ptr<rocksdb::Env>> make_rocks_env(std::shared_ptr<IoMonitor> monitor,
                                                     std::shared_ptr<const SpacePolicy> space) {
  try {
    return std::unique_ptr<rocksdb::Env>{
        std::make_unique<Machine>(std::move(monitor), std::move(space))};
  } catch (const std::system_error& error) {
    return make_error(
        ErrorCode::Unavailable,
        std::string{"failed to start RocksDB threads; raise ulimit -u: "} + error.what());
  }
}

}  // namespace predastore::kv
