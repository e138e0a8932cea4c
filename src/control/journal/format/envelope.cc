#include "journal/format/envelope.h"

#include <algorithm>
#include <utility>

#include "base/codec.h"
#include "crypto/aes_gcm.h"
#include "crypto/key_wrap.h"
#include "digest/hash.h"

namespace predastore::journal {
namespace {

// The random salt gives each message a separate key, so the nonce can be constant.
constexpr crypto::AesGcm::Nonce kNonce{};

Result<crypto::AesGcm> cipher_for(const crypto::Secret& key, const PieceName& name,
                                  std::string_view salt) {
  Encoder input;
  input.raw(as_bytes(salt)).le(static_cast<std::uint8_t>(name.kind)).le(name.history.value());
  input.le(name.first).le(name.last).le(name.run);
  return crypto::AesGcm::make(crypto::Secret{digest::hmac_sha256(key.reveal(), input.str())});
}

}  // namespace

Result<Buffer> encrypt_piece(const JournalKey& key, const PieceName& name, ByteSpan plaintext) {
  PREDA_TRY(const crypto::Secret salt, crypto::random_key());
  PREDA_TRY(crypto::AesGcm cipher, cipher_for(key.plaintext, name, salt.reveal()));
  Encoder header;
  header.string(key.stored.provider).string(key.stored.reference).string(key.stored.wrapped);
  header.raw(as_bytes(salt.reveal()));
  MutableBuffer piece{header.size() + plaintext.size() + crypto::AesGcm::kTagBytes};
  std::ranges::copy(as_bytes(header.str()), piece.data());
  PREDA_CHECK(cipher.encrypt(kNonce, plaintext, piece.bytes().subspan(header.size())));
  return std::move(piece).freeze();
}

Result<Envelope> parse_envelope(const PieceName& name, const Buffer& piece) {
  Decoder in{piece};
  Envelope envelope;
  envelope.key.version = name.key_version;
  envelope.key.provider = in.string();
  envelope.key.reference = in.string();
  envelope.key.wrapped = in.string();
  envelope.salt = as_text(in.raw(crypto::kKeyBytes));
  if (!in.ok() || in.remaining() <= crypto::AesGcm::kTagBytes)
    return make_error(ErrorCode::Corruption, "invalid encryption header");
  envelope.ciphertext = piece.slice(piece.size() - in.remaining());
  return envelope;
}

Result<Buffer> decrypt_piece(const crypto::Secret& key, const PieceName& name,
                             const Envelope& envelope) {
  PREDA_TRY(crypto::AesGcm cipher, cipher_for(key, name, envelope.salt));
  MutableBuffer plaintext{envelope.ciphertext.size() - crypto::AesGcm::kTagBytes};
  PREDA_CHECK(cipher.decrypt(kNonce, envelope.ciphertext, plaintext.bytes()));
  return std::move(plaintext).freeze();
}

}  // namespace predastore::journal
