#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "env/io_monitor.h"
#include "env/io_ring.h"
#include "env/thread_pool.h"

namespace predastore {

// All that the files of one drive are read and written with. No other drive shares it, so one that
// hangs costs only itself. Used on the loop.
class Lane {
 public:
  explicit Lane(std::size_t thread_count, std::unique_ptr<SpaceReserve> reserve = nullptr);
  // For a lane that is not used yet.
  void set_reserve(std::unique_ptr<SpaceReserve> reserve);
  Lane(const Lane&) = delete;
  Lane& operator=(const Lane&) = delete;

  Blocking& threads() { return threads_; }
  ThreadPool::LetGo let_go() const { return threads_.let_go(); }
  IoRing* ring() { return ring_.get(); }  // none: everything goes by the threads
  void use_ring(std::unique_ptr<IoRing> ring) { ring_ = std::move(ring); }
  const std::shared_ptr<IoMonitor>& monitor() const { return monitor_; }
  // Looks after the space that is kept; every few seconds.
  Task<void> tend();
  void tend_soon();  // nobody waits for it

  // Every call that is under way, or comes later, ends in Unavailable. For good.
  void give_up();

 private:
  std::shared_ptr<IoMonitor> monitor_;
  ThreadPool threads_;
  std::unique_ptr<IoRing> ring_;
};

}  // namespace predastore
