#pragma once

#include <memory>
#include <string>

#include "backup/backup_file.h"
#include "cluster/local_node.h"
#include "env/environment.h"
#include "meta/state/state_machine.h"

namespace predastore::backup {

// The bytes of a backup, made while they are read: from a copy of the state on disk (hard links),
// so that the metadata goes on meanwhile. In memory there is no more than a piece of it. On one
// loop.
class BackupSource {
 public:
  // Where the next read() starts.
  struct Position {
    std::size_t family = 0;
    std::string key{};
    BackupEncoder::Totals totals{};
  };

  // `directory` is made for the copy, and goes with close(). What was committed before the last
  // read barrier is in the backup. All outlive this.
  static Task<Result<std::unique_ptr<BackupSource>>> open(Environment env,
                                                          meta::StateMachine* state,
                                                          cluster::OpenKv open_kv,
                                                          std::string directory);
  // Continues with the copy that suspend() or a crash has left.
  static Task<Result<std::unique_ptr<BackupSource>>> resume(Environment env,
                                                            meta::StateMachine* state,
                                                            cluster::OpenKv open_kv,
                                                            std::string directory,
                                                            Position position);
  const BackupHead& head() const { return head_; }
  std::uint64_t object_count() const { return object_count_; }

  Task<Result<Buffer>> read();                            // empty at the end
  Task<void> close();                                     // before destruction
  Task<void> suspend();                                   // instead of close(): keeps the copy
  const Position& position() const { return position_; }  // valid after a read()
  bool is_finished() const { return is_finished_; }

 private:
  BackupSource(Environment env, meta::StateMachine& state, std::string directory)
      : env_(env), state_(state), directory_(std::move(directory)) {}
  Task<Result<void>> load(cluster::OpenKv open_kv);
  Result<void> open_copy(const cluster::OpenKv& open_kv);
  Result<Buffer> next_piece();

  Environment env_;
  meta::StateMachine& state_;
  std::string directory_;
  std::unique_ptr<kv::KeyValueStore> copy_;
  std::unique_ptr<kv::Iterator> records_;  // of the family that is being read
  Position position_;
  BackupHead head_;
  std::uint64_t object_count_ = 0;
  std::unique_ptr<BackupEncoder> encoder_;
  bool is_finished_ = false;
};

}  // namespace predastore::backup
