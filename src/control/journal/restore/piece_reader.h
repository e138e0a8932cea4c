#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "journal/format/envelope.h"
#include "journal/storage/fragment_client.h"

namespace predastore::journal {

using UnwrapKey = std::function<Task<Result<crypto::Secret>>(WrappedJournalKey key)>;

// Fetches, decodes and decrypts pieces.
class PieceReader {
 public:
  PieceReader(Clock& clock, ClusterId cluster, FragmentClient& client, UnwrapKey unwrap)
      : clock_(clock), cluster_(cluster), client_(client), unwrap_(std::move(unwrap)) {}

  // Corruption only if the piece is damaged; a missing key or a silent node is another error.
  Task<Result<Buffer>> read(Piece piece);
  // Reads every fragment, including parity and older checkpoints, to complete damaged_files().
  // Returns the number of files whose node did not respond.
  Task<std::size_t> verify_all(const Catalog* catalog);
  // The names of the unreadable files that were met.
  const std::map<DriveAddress, std::set<std::string>>& damaged_files() const {
    return damaged_files_;
  }

 private:
  Task<Result<Buffer>> fetch_fragment(FragmentName name, DriveAddress drive);
  Task<Result<Buffer>> decrypt(PieceName name, Buffer piece);

  Clock& clock_;
  ClusterId cluster_;
  FragmentClient& client_;
  UnwrapKey unwrap_;
  std::map<WrappedJournalKey, crypto::Secret> keys_;
  std::map<DriveAddress, std::set<std::string>> damaged_files_;
};

}  // namespace predastore::journal
