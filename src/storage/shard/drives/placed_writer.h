#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "shard/drives/drive_set_parts.h"

// Only drive_*.cc and placed_writer.cc see this.
namespace predastore::shard {

// One shard on its way to one of several drives. What it consists of is kept until it is durable,
// if that is not too much. So when the drive owes an answer or fails, all of it can be written to
// another one, and the first that has it durable ends the write. May outlive the set, and fails
// then.
class DriveSet::PlacedWriter final : public ShardWriter {
 public:
  PlacedWriter(std::shared_ptr<DriveSet*> set, Drive* drive, PooledKey key, ShardStamp stamp,
               RoleSet apart, Begun begun);
  ~PlacedWriter() override;
  PlacedWriter(const PlacedWriter&) = delete;
  PlacedWriter& operator=(const PlacedWriter&) = delete;

  Task<Result<void>> append(std::vector<Segment> segments, Instant deadline) override;
  Task<Result<void>> commit(Instant deadline) override;
  Task<Result<WriteId>> commit_unless_stored(Instant deadline) override;
  std::vector<ShardDrive> drives() const override { return shard_->drives; }
  ShardReceipt receipt() const override { return shard_->receipt; }

  // For DriveSet::commit(), which has compared the shard with those of the other drives. Returns
  // when a drive has it, with the try that is stored there.
  Task<Result<WriteId>> store(bool yields, Instant deadline);
  PooledKey key() const;
  ShardStamp stamp() const;
  bool is_on(const Drive* drive) const;
  void note_stored_on(const Drive* drive) {
    shard_->stored_on = drive;
    if (drive->store != nullptr) shard_->receipt = drive->store->receipt();
  }

 private:
  // The shard on one drive. A task hands on what is there, and ends when nothing is left.
  struct Copy {
    Drive* drive = nullptr;
    std::unique_ptr<ShardWriter> writer;
    SentShards::Hold hold;  // until the index of the drive has the shard, or never will
    std::size_t next = 0;   // segment
    bool is_running = false;
    std::optional<Result<WriteId>> outcome;
  };
  // What tasks use that go on when the writer is gone.
  struct Shard {
    explicit Shard(Clock& clock) : progress(clock) {}
    std::shared_ptr<DriveSet*> set;
    PooledKey key;
    ShardStamp stamp;
    RoleSet apart;
    const Drive* stored_on = nullptr;  // after the commit, as `drives`
    std::vector<ShardDrive> drives;
    ShardReceipt receipt;
    std::vector<std::shared_ptr<Copy>> copies;
    std::deque<Segment> segments;  // from `first` on
    std::size_t first = 0;
    std::uint64_t kept_bytes = 0;
    std::uint64_t* kept_in_pool_bytes = nullptr;  // valid while the set exists
    bool is_whole = true;      // nothing was let go yet, so that it can be written again
    bool is_complete = false;  // no more segments come
    bool yields = false;
    bool is_over = false;
    Instant deadline;
    Signal progress;

    std::size_t end() const { return first + segments.size(); }
    bool can_keep(const Segment& segment) const;
    void add(Segment segment);
    void let_go(std::size_t end);
    void finish();
  };

  static Task<Result<WriteId>> commit_as(PlacedWriter* writer, bool yields, Instant deadline);
  static Task<void> hand_on(std::shared_ptr<Shard> shard, std::shared_ptr<Copy> copy);
  static Task<void> finish_copy(std::shared_ptr<Shard> shard, std::shared_ptr<Copy> copy);
  static void start(const std::shared_ptr<Shard>& shard, const std::shared_ptr<Copy>& copy);
  static void start_all(const std::shared_ptr<Shard>& shard);
  static Task<bool> start_elsewhere(std::shared_ptr<Shard> shard);
  static bool needs_another(const Shard& shard);
  template <class Done>
  static Task<Result<void>> wait_until(std::shared_ptr<Shard> shard, Done is_done);

  std::shared_ptr<Shard> shard_;
};

}  // namespace predastore::shard
