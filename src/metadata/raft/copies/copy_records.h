#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/environment.h"
#include "env/sync.h"
#include "raft/copies/copy_drive.h"
#include "raft/copies/copy_record.h"

namespace predastore::raft {

// With fewer drives no majority would be left without one of them.
inline constexpr std::size_t kCopyDrivesMin = 3;

// What the drives of a node agree on about the copies of its metadata. A majority of the witnesses
// stores each agreement, and a start reads a majority, so it finds the latest agreement. (Paxos,
// with drives that only store: a start promises a number above all that it has seen, and records of
// smaller ones are not written any more.) The witnesses change one at a time, so that the
// majorities of consecutive agreements overlap. On one loop; but for agree(), one call at a time.
class CopyRecords {
 public:
  struct Contents {
    std::optional<CopyRecord> record;
    std::optional<CommitMark> mark;
  };
  struct Slot {
    std::shared_ptr<CopyDrive> drive;
    Contents contents;
    bool is_readable = false;
    bool has_stored = false;  // the latest agreement
    std::string problem;
    std::shared_ptr<Pending<void>> mark_write;
  };

  // A zero `node` accepts the records of any node, for read-only use.
  CopyRecords(Environment env, ClusterId cluster, NodeId node,
              std::vector<std::shared_ptr<CopyDrive>> drives);

  // Reads the records. Conflict: another process uses them. Unsupported: of a newer build.
  Task<Result<void>> load();
  const CopyAgreement& agreed() const { return agreed_; }
  std::uint64_t run() const { return run_; }  // 0 before claim()
  const std::vector<Slot>& slots() const { return slots_; }
  std::shared_ptr<CopyDrive> drive_at(const std::string& place) const;
  // Unavailable: load() read too few drives to know the latest agreement.
  Result<void> check_quorum() const;
  // Unavailable: too few drives store the latest agreement, so agree() would fail.
  Result<void> check_majority() const;
  // Before what was agreed is relied on, and before agree(). Unavailable: too few drives can be
  // read or written, with what to do about it. `is_decided`: an operator has decided that what the
  // drives here know counts, also when most of them are gone. Those are old when they come back.
  Task<Result<void>> claim(bool is_decided);
  // These and no others have everything. Durable on a majority when it returns. After an error it
  // may have been agreed or not: nothing may be relied on before another agree() was good. Calls
  // take their turns.
  Task<Result<void>> agree(std::vector<CopyName> whole);

  // There are no copies any more, and no records: only when every drive can be told. False: nothing
  // has changed. Order of writes: all records say that nothing is agreed; then `id_file`, by which
  // what it lies beside is a copy, goes; then the records.
  Task<Result<bool>> end(std::string id_file);

  // Adds a drive. It is not written to before admit().
  Task<void> attach(std::shared_ptr<CopyDrive> drive);
  // Closes a drive and forgets it. Its record stays a witness until change_witnesses().
  Task<void> detach(std::string place);
  Task<void> detach_all();
  // Rereads a drive. Returns its contents if it needs admit(): its record is missing or outdated.
  Task<std::optional<Contents>> probe(std::string place);
  // Stores the latest agreement on a drive, which keeps the id of the record that probe() `found`.
  Task<void> admit(std::string place, Contents found);
  // Makes the admitted drives at `places` the witnesses. A witness that cannot be read is kept
  // while one of these places has no record, because the drive may return there.
  Task<Result<void>> change_witnesses(std::vector<std::string> places);
  // Writes the mark to every admitted drive. A slow drive continues after the deadline.
  Task<void> store_mark(CommitMark mark, Instant deadline);

  // So many more drives may be lost, and a start still knows what was agreed.
  std::size_t drives_to_spare() const;

 private:
  Slot& slot_at(const std::string& place);
  const Slot* slot_of(const CopyName& witness) const;
  Result<void> check_owner(const CopyDrive& drive, const Contents& contents) const;
  std::vector<CopyName> stored_names() const;
  std::size_t count_stored(const std::vector<CopyName>& witnesses) const;
  bool is_majority(const std::vector<CopyName>& of) const;
  bool is_on_all() const;
  bool needs_quorum() const;
  std::vector<CopyName> next_witnesses(const std::vector<std::string>& places) const;
  Task<Result<void>> commit(CopyAgreement next);
  Task<void> store(CopyAgreement agreement);
  Error too_few(const char* what) const;

  Environment env_;
  ClusterId cluster_;
  NodeId node_;
  std::vector<Slot> slots_;
  CopyAgreement agreed_;
  std::optional<CopyAgreement> proposed_;  // in flight or failed: some drives may have it
  std::uint64_t run_ = 0;
  std::uint64_t step_ = 0;
  Semaphore turn_;
};

}  // namespace predastore::raft
