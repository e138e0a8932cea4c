#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <string>

#include "env/environment.h"
#include "env/sync.h"
#include "kv/kv.h"
#include "meta/scrub/integrity.h"

namespace predastore::meta {

// The recorded damage of the state in `state_directory`. Changes nothing.
Task<Result<std::optional<MetadataDamage>>> load_state_damage(FileSystem* files,
                                                              std::string state_directory);

// Remembers damage across restarts, in two files. STATE/DAMAGED disappears together with the state
// that it describes. STATE.fault remains, as a warning about the disk. Coroutines run on the loop
// of `env`, and other calls on any thread.
class DamageRecord {
 public:
  enum class Severity : std::uint8_t {
    partial,     // checksums still protect the reads of other records
    total,       // the state cannot be used
    unopenable,  // the same, but every start finds it again, so no marker is written
  };

  // Without a directory, nothing is stored.
  DamageRecord(Environment env, std::string state_directory);
  Task<Result<void>> load();
  // Stores what has changed. After a failure, the next call tries again.
  Task<void> save();

  // Keeps the first finding, and the highest severity.
  void note(const kv::Damage& found, Severity severity);
  // Blocks the state, and stores the marker in the empty directory that will replace it.
  Task<Result<void>> note_discarded(std::string successor);
  // For damage outside the state.
  void note_fault(const kv::Damage& found);
  // While no other replica or copy can take over, partial damage does not block the state.
  void set_irreplaceable(bool is_irreplaceable);

  bool blocks() const { return blocks_; }
  std::optional<MetadataDamage> damage() const;
  std::optional<MetadataDamage> recent_fault() const;

  // Held while the directory is replaced, so that the new state gets no old marker.
  Semaphore& file_turn() { return file_turn_; }
  // The marker is gone with its directory.
  void forget();
  // The disk on which this fault was found has been replaced.
  Task<void> forget_fault(std::int64_t found_ms);
  // For a file that has proved intact. False: other damage is recorded.
  Task<bool> withdraw_read_error(std::string file);

 private:
  MetadataDamage describe(const kv::Damage& found) const;
  void block();

  Environment env_;
  std::string directory_;
  Semaphore file_turn_;
  mutable std::mutex mutex_;  // for the next three
  std::optional<MetadataDamage> damage_;
  std::optional<MetadataDamage> fault_;
  bool is_irreplaceable_ = false;
  std::atomic<bool> blocks_ = false;
  std::atomic<bool> is_damage_unsaved_ = false;
  std::atomic<bool> is_fault_unsaved_ = false;
};

}  // namespace predastore::meta
