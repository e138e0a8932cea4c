#include "env/loop_threads.h"

#include <pthread.h>

#include <string>
#include <system_error>

namespace predastore {

LoopThreads::LoopThreads(std::size_t count, Duration longest, const Loop::Report& report,
                         void (*on_start)()) {
  for (std::size_t i = 0; i < count; ++i) loops_.push_back(std::make_unique<Loop>());
  try {
    for (const std::unique_ptr<Loop>& loop : loops_) {
      threads_.emplace_back([loop = loop.get(), longest, report, on_start] {
        if (on_start != nullptr) on_start();
        if (report) loop->report_longer_than(longest, report);
        loop->run();
      });
      // As the tools of the system show it. The main thread runs the first loop.
      const std::string name = "loop " + std::to_string(threads_.size());
      (void)::pthread_setname_np(threads_.back().native_handle(), name.c_str());
    }
  } catch (const std::system_error&) {
    stop();
    throw;
  }
}

LoopThreads::~LoopThreads() { stop(); }

void LoopThreads::stop() {
  for (const std::unique_ptr<Loop>& loop : loops_) loop->stop();
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
}

}  // namespace predastore
