#pragma once

#include <map>
#include <optional>
#include <vector>

#include "journal/format/envelope.h"
#include "journal/writer/drive_survey.h"
#include "kms/key_manager.h"

namespace predastore::journal {

// What the pools have stored of one segment or checkpoint.
struct Written {
  std::map<Pool, std::vector<Piece>> pieces{};
  std::map<Pool, Error> failures{};  // these pools lack a piece, and get no later one
  std::uint64_t size_bytes = 0;      // of one copy, without parity
};

// Encrypts, encodes and stores pieces. Used on one loop.
class PieceWriter {
 public:
  struct Parts {
    ClusterId cluster;
    meta::SettingsService& settings;
    kms::KeyManager& keys;
    FragmentClient& client;
    DriveSurvey& survey;
  };
  PieceWriter(Environment env, Parts parts) : env_(env), parts_(parts) {}

  // Follows the cluster's default encryption and the rotations of the default master key.
  Task<Result<JournalKey>> fetch_key();
  std::uint32_t key_version() const { return key_.stored.version; }  // as last fetched

  // Stores the piece in each pool, and succeeds if all its fragments are durable in at least one.
  // If a drive fails, the piece is encoded again for the remaining drives of its pool.
  Task<Result<void>> write(PieceName name, Buffer plaintext, JournalKey key, Written* written);
  // An empty file on several drives of each pool, even full ones. False if none has stored it.
  Task<bool> write_mark(PieceName name);
  // Zero unless the journal's disks may be asleep, or have only just been woken.
  Duration spin_up_allowance() const;

 private:
  struct Attempt {
    Piece piece;  // with the fragments that are durable
    std::vector<DriveAddress> failed{};
  };
  Task<void> write_in_pool(Pool pool, PieceName name, Buffer bytes, Written* written);
  Task<Result<void>> store_fragments(Buffer bytes, std::vector<DriveAddress> drives,
                                     Attempt* attempt);
  Task<Result<void>> store_fragment(ShardRole role, DriveAddress drive, BufferChain file,
                                    Attempt* attempt);

  Environment env_;
  Parts parts_;
  JournalKey key_;
  Instant started_at_ = env_.clock.now();
  std::map<DriveAddress, Instant> used_at_;  // when the last write ended
  std::size_t waking_count_ = 0;
  Instant last_used_at_ = started_at_;
  Instant woken_at_ = Instant::min();
};

}  // namespace predastore::journal
