#include "object/long_reads.h"

#include <algorithm>
#include <utility>

#include "telemetry/log.h"

namespace predastore::object {
namespace {

constexpr Duration kCallTimeout = 5s;

// Equal plaintext is stored as equal ciphertext only with the same salt.
bool has_same_bytes(const ObjectPart& a, const ObjectPart& b) {
  if (a.object_id == b.object_id) return true;
  return a.part_number == b.part_number && a.size_bytes == b.size_bytes &&
         a.chunk_size_bytes == b.chunk_size_bytes && !a.etag_md5.empty() &&
         a.etag_md5 == b.etag_md5 && a.salt == b.salt;
}

}  // namespace

bool ReadSubject::follow(const ObjectRecord& now) {
  if (record.size_bytes != now.size_bytes || record.parts.size() > now.parts.size()) return false;
  std::vector<ObjectId> ids;
  auto next = now.parts.begin();
  for (const ObjectPart& part : record.parts) {
    next = std::find_if(next, now.parts.end(),
                        [&part](const ObjectPart& one) { return has_same_bytes(part, one); });
    if (next == now.parts.end()) return false;
    ids.push_back((next++)->object_id);
  }
  for (std::size_t i = 0; i < ids.size(); ++i) record.parts[i].object_id = ids[i];
  return true;
}

LongReads::Read::Read(LongReads& reads, std::shared_ptr<ReadSubject> subject)
    : reads_(reads),
      at_(reads.reads_.insert(reads.reads_.end(), {reads.env_.clock.now(), std::move(subject)})) {
  if (reads_.is_watching_ || reads_.stop_.is_stopping()) return;
  reads_.is_watching_ = true;
  reads_.tasks_.spawn(reads_.watch());
}

Task<void> LongReads::watch() {
  while (!reads_.empty()) {
    const bool has_elapsed = co_await stop_.sleep_for(interval_);
    if (!has_elapsed) break;
    std::vector<std::shared_ptr<ReadSubject>> subjects;
    for (const auto& [since, subject] : reads_) {
      if (env_.clock.now() - since < interval_) break;
      subjects.push_back(subject);
    }
    if (!subjects.empty()) co_await look_after(std::move(subjects));
  }
  is_watching_ = false;
}

// All that an object had is released together, so its last part stands for the rest.
Task<void> LongReads::look_after(std::vector<std::shared_ptr<ReadSubject>> subjects) {
  std::vector<ObjectId> replaced;
  for (const auto& subject : subjects) {
    if (stop_.is_stopping()) co_return;
    if (subject.use_count() == 1) continue;  // read to its end meanwhile
    const auto found = co_await meta_.get_object(subject->bucket, subject->key, 1, 0,
                                                 env_.clock.now() + kCallTimeout,
                                                 subject->record.version_selector());
    const bool is_there = found && subject->follow(found->record);
    if (!is_there) replaced.push_back(subject->record.parts.back().object_id);
  }
  if (replaced.empty()) co_return;
  const std::size_t count = replaced.size();
  const auto held =
      co_await meta_.hold_garbage(std::move(replaced), env_.clock.now() + kCallTimeout);
  if (!held)
    telemetry::log_warn("failed to protect objects being read from garbage collection",
                        {{"count", count}, {"error", held.error().to_string()}});
}

}  // namespace predastore::object
