#pragma once

#include <cstdint>
#include <string>

#include "base/buffer.h"
#include "crypto/secret.h"
#include "journal/format/piece_name.h"

// The encryption of a piece. It carries its wrapped key, because a restore has no metadata:
//
//   envelope := provider:string reference:string wrappedKey:string salt:32 ciphertext tag:16
namespace predastore::journal {

inline constexpr const char* kWrappingContext = "metadata journal";

struct WrappedJournalKey {
  std::uint32_t version = 0;  // of the default master key; 0: no encryption
  std::string provider{};
  std::string reference{};
  std::string wrapped{};
  friend auto operator<=>(const WrappedJournalKey&, const WrappedJournalKey&) = default;
};

struct JournalKey {
  WrappedJournalKey stored{};
  crypto::Secret plaintext{};
};

struct Envelope {
  WrappedJournalKey key{};
  std::string salt{};
  Buffer ciphertext{};
};

// The result decrypts only at the position that `name` gives it in its history.
Result<Buffer> encrypt_piece(const JournalKey& key, const PieceName& name, ByteSpan plaintext);
Result<Envelope> parse_envelope(const PieceName& name, const Buffer& piece);  // Corruption
Result<Buffer> decrypt_piece(const crypto::Secret& key, const PieceName& name,
                             const Envelope& envelope);  // Corruption

}  // namespace predastore::journal
