#pragma once

#include <optional>
#include <vector>

#include "journal/format/envelope.h"
#include "journal/writer/drive_survey.h"
#include "kms/key_manager.h"

namespace predastore::journal {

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

  // Succeeds when every fragment is durable. If a drive fails, the piece is encoded again for the
  // remaining drives. Completes `name`.
  Task<Result<Piece>> write(PieceName name, Buffer plaintext, JournalKey key);
  // An empty file on several drives, even if they are full. False if none has stored it.
  Task<bool> write_mark(PieceName name);

 private:
  struct Attempt {
    Piece piece;  // with the fragments that are durable
    std::vector<DriveAddress> failed{};
  };
  Task<Result<void>> store_fragments(Buffer bytes, std::vector<DriveAddress> drives,
                                     Attempt* attempt);
  Task<Result<void>> store_fragment(ShardRole role, DriveAddress drive, BufferChain file,
                                    Attempt* attempt);

  Environment env_;
  Parts parts_;
  JournalKey key_;
};

}  // namespace predastore::journal
