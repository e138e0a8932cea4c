#pragma once

#include <list>
#include <memory>
#include <string>

#include "env/environment.h"
#include "env/periodic_task.h"
#include "meta/object_service.h"

namespace predastore::object {

// The object that somebody reads: a key, and what it named at one linearizable read.
struct ReadSubject {
  std::string bucket;
  std::string key;
  ObjectRecord record;  // may have some of the parts only

  // Whether the version still has these bytes. What `rs migrate` has brought under other ObjectIDs
  // is followed there.
  bool follow(const ObjectRecord& now);
};

// Garbage waits a few write epochs for readers. For downloads that take longer, this has it wait
// on: every `interval`, which must be well below a write epoch, it looks whether their objects are
// still there, and holds those that are not. When this gateway dies, so does the hold. On one loop.
class LongReads {
 public:
  // All outlive this; the watch runs in `tasks`.
  LongReads(Environment env, meta::ObjectService& meta, TaskGroup& tasks, Duration interval)
      : env_(env), meta_(meta), tasks_(tasks), interval_(interval), stop_(env.clock) {}

  // For as long as a read lasts.
  class Read {
   public:
    Read(LongReads& reads, std::shared_ptr<ReadSubject> subject);
    ~Read() { reads_.reads_.erase(at_); }
    Read(const Read&) = delete;
    Read& operator=(const Read&) = delete;

   private:
    friend class LongReads;
    LongReads& reads_;
    std::list<std::pair<Instant, std::shared_ptr<ReadSubject>>>::iterator at_;
  };

  // The watch ends, so that `tasks` can be joined.
  void stop() { stop_.stop(); }

 private:
  Task<void> watch();
  Task<void> look_after(std::vector<std::shared_ptr<ReadSubject>> subjects);

  Environment env_;
  meta::ObjectService& meta_;
  TaskGroup& tasks_;
  Duration interval_;
  StopSignal stop_;
  std::list<std::pair<Instant, std::shared_ptr<ReadSubject>>> reads_;  // since when; in order
  bool is_watching_ = false;
};

}  // namespace predastore::object
