#pragma once

#include <map>
#include <memory>
#include <string>

#include "env/drive_access.h"
#include "env/environment.h"
#include "env/io_ring.h"
#include "env/lane.h"
#include "env/loop.h"
#include "env/posix_files.h"
#include "env/system_random.h"
#include "env/thread_pool.h"

namespace predastore {

enum class IoBackend : std::uint8_t {
  automatic,  // threads
  io_uring,
  threads,
};

// This machine, as an Environment: one loop, which the caller runs, and threads for blocking work.
// `blocking` is for what needs a processor. Files have threads of their own: for the metadata, for
// each drive that is asked for, and otherwise for each device that files lie on.
struct ProductionHost {
  explicit ProductionHost(std::size_t blocking_threads = 8, std::size_t metadata_threads = 4);
  ~ProductionHost();

  Environment environment() {
    return Environment{loop.executor(), loop.clock(), random, files, blocking};
  }
  // The same loop, the metadata's threads.
  Environment metadata_environment() {
    return Environment{loop.executor(), loop.clock(), random, metadata_files, metadata.threads()};
  }
  // With a directory, a part of its file system is kept for when that is full.
  std::shared_ptr<DriveAccess> make_drive(const std::string& reserve_in = {});

  // How the bytes of files move: by threads, until this is called. Before the first file is opened.
  // What was chosen, and why not io_uring where that was asked for and must not be used here;
  // Unsupported when the kernel does not have it.
  struct IoChoice {
    IoBackend backend = IoBackend::threads;
    std::string reason;
  };
  Result<IoChoice> choose_io(IoBackend wanted, IoRingOptions options = {});

  Loop loop;
  SystemRandom random;
  ThreadPool blocking;
  Lane metadata;
  Blocking& metadata_blocking = metadata.threads();
  PosixFiles metadata_files;

 private:
  void equip(Lane& lane);
  Lane& lane_of(dev_t device);

  std::size_t thread_count_;
  bool uses_rings_ = false;
  IoRingOptions ring_options_;
  Lane names_;
  std::map<dev_t, Lane> devices_;

 public:
  PosixFiles files;
};

}  // namespace predastore
