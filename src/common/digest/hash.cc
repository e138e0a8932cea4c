// What OpenSSL 3 deprecates is the one way to a hash that neither looks it up nor allocates.
#define OPENSSL_SUPPRESS_DEPRECATED

#include "digest/hash.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/provider.h>
#include <openssl/sha.h>
#include <xxhash.h>

#include <array>
#include <initializer_list>

namespace predastore::digest {
namespace {

// ETags are MD5, which protects nothing. So it comes from a library context of its own: where the
// machine is set to FIPS algorithms, the usual one refuses it.
EVP_MD* fetch_md5() {
  OSSL_LIB_CTX* const context = OSSL_LIB_CTX_new();
  PREDA_ASSERT(context != nullptr);
  PREDA_ASSERT(OSSL_PROVIDER_load(context, "default") != nullptr);
  return EVP_MD_fetch(context, "MD5", nullptr);
}

// Fetched once: EVP_sha256() and its like look the implementation up anew at every use.
const EVP_MD* implementation(HashKind kind) {
  static const std::array<EVP_MD*, 4> fetched = {
      fetch_md5(), EVP_MD_fetch(nullptr, "SHA1", nullptr), EVP_MD_fetch(nullptr, "SHA256", nullptr),
      EVP_MD_fetch(nullptr, "SHA512", nullptr)};
  const EVP_MD* found = fetched[static_cast<std::size_t>(kind)];
  PREDA_ASSERT(found != nullptr);
  return found;
}

std::string hash_of(HashKind kind, ByteSpan bytes) {
  Hash hash(kind);
  hash.update(bytes);
  return hash.finish();
}

// Of a few small pieces, which is what signatures and places on the ring are made of: there the
// way to the hash costs more than the hash.
std::string sha256_of(std::initializer_list<ByteSpan> pieces) {
  SHA256_CTX context;
  SHA256_Init(&context);
  for (const ByteSpan piece : pieces) SHA256_Update(&context, piece.data(), piece.size());
  std::array<unsigned char, SHA256_DIGEST_LENGTH> value;
  SHA256_Final(value.data(), &context);
  return {reinterpret_cast<const char*>(value.data()), value.size()};
}

std::string sha1_of(std::initializer_list<ByteSpan> pieces) {
  Hash hash(HashKind::sha1);
  for (const ByteSpan piece : pieces) hash.update(piece);
  return hash.finish();
}

// RFC 2104, for hashes with blocks of 64 bytes.
template <std::string (*hash_pieces)(std::initializer_list<ByteSpan>)>
std::string hmac(ByteSpan key, ByteSpan bytes) {
  constexpr std::size_t kBlockBytes = 64;
  std::string short_key;
  if (key.size() > kBlockBytes) {
    short_key = hash_pieces({key});
    key = as_bytes(short_key);
  }
  std::array<std::byte, kBlockBytes> inner, outer;
  for (std::size_t i = 0; i < kBlockBytes; ++i) {
    const std::byte of_key = i < key.size() ? key[i] : std::byte{0};
    inner[i] = of_key ^ std::byte{0x36};
    outer[i] = of_key ^ std::byte{0x5c};
  }
  return hash_pieces({outer, as_bytes(hash_pieces({inner, bytes}))});
}

}  // namespace

struct Hash::State {
  virtual ~State() = default;
  virtual void update(ByteSpan bytes) = 0;
  virtual std::string finish() = 0;
};

namespace {

struct EvpState final : Hash::State {
  explicit EvpState(HashKind hash_kind) : kind(hash_kind), context(EVP_MD_CTX_new()) {
    PREDA_ASSERT(context != nullptr);
    begin();
  }
  ~EvpState() override { EVP_MD_CTX_free(context); }
  EvpState(const EvpState&) = delete;
  EvpState& operator=(const EvpState&) = delete;
  void begin() const {
    PREDA_ASSERT(EVP_DigestInit_ex2(context, implementation(kind), nullptr) == 1);
  }
  void update(ByteSpan bytes) override {
    PREDA_ASSERT(EVP_DigestUpdate(context, bytes.data(), bytes.size()) == 1);
  }
  std::string finish() override {
    std::array<unsigned char, EVP_MAX_MD_SIZE> value{};
    unsigned int size_bytes = 0;
    PREDA_ASSERT(EVP_DigestFinal_ex(context, value.data(), &size_bytes) == 1);
    begin();
    return {reinterpret_cast<const char*>(value.data()), size_bytes};
  }

  HashKind kind;
  EVP_MD_CTX* context;
};

template <class Canonical>
std::string text_of(const Canonical& canonical) {
  return {reinterpret_cast<const char*>(canonical.digest), sizeof(canonical.digest)};
}

struct Free {
  void operator()(XXH64_state_t* state) const { XXH64_freeState(state); }
  void operator()(XXH3_state_t* state) const { XXH3_freeState(state); }
};

struct Xxh64State final : Hash::State {
  Xxh64State() { XXH64_reset(state.get(), 0); }
  void update(ByteSpan bytes) override { XXH64_update(state.get(), bytes.data(), bytes.size()); }
  std::string finish() override {
    XXH64_canonical_t canonical;
    XXH64_canonicalFromHash(&canonical, XXH64_digest(state.get()));
    XXH64_reset(state.get(), 0);
    return text_of(canonical);
  }
  std::unique_ptr<XXH64_state_t, Free> state{XXH64_createState()};
};

struct Xxh3State final : Hash::State {
  Xxh3State() { XXH3_64bits_reset(state.get()); }
  void update(ByteSpan bytes) override {
    XXH3_64bits_update(state.get(), bytes.data(), bytes.size());
  }
  std::string finish() override {
    XXH64_canonical_t canonical;
    XXH64_canonicalFromHash(&canonical, XXH3_64bits_digest(state.get()));
    XXH3_64bits_reset(state.get());
    return text_of(canonical);
  }
  std::unique_ptr<XXH3_state_t, Free> state{XXH3_createState()};
};

struct Xxh128State final : Hash::State {
  Xxh128State() { XXH3_128bits_reset(state.get()); }
  void update(ByteSpan bytes) override {
    XXH3_128bits_update(state.get(), bytes.data(), bytes.size());
  }
  std::string finish() override {
    XXH128_canonical_t canonical;
    XXH128_canonicalFromHash(&canonical, XXH3_128bits_digest(state.get()));
    XXH3_128bits_reset(state.get());
    return text_of(canonical);
  }
  std::unique_ptr<XXH3_state_t, Free> state{XXH3_createState()};
};

std::unique_ptr<Hash::State> make_state(HashKind kind) {
  switch (kind) {
    case HashKind::md5:
    case HashKind::sha1:
    case HashKind::sha256:
    case HashKind::sha512: break;
    case HashKind::xxhash64: return std::make_unique<Xxh64State>();
    case HashKind::xxhash3: return std::make_unique<Xxh3State>();
    case HashKind::xxhash128: return std::make_unique<Xxh128State>();
  }
  return std::make_unique<EvpState>(kind);
}

}  // namespace

Hash::Hash(HashKind kind) : state_(make_state(kind)) {}
Hash::~Hash() = default;
Hash::Hash(Hash&&) noexcept = default;
Hash& Hash::operator=(Hash&&) noexcept = default;

void Hash::update(ByteSpan bytes) { state_->update(bytes); }
std::string Hash::finish() { return state_->finish(); }

std::string md5(ByteSpan bytes) { return hash_of(HashKind::md5, bytes); }
std::string sha1(ByteSpan bytes) { return hash_of(HashKind::sha1, bytes); }
std::string sha256(ByteSpan bytes) { return sha256_of({bytes}); }

std::string hmac_sha256(ByteSpan key, ByteSpan bytes) { return hmac<sha256_of>(key, bytes); }
std::string hmac_sha1(ByteSpan key, ByteSpan bytes) { return hmac<sha1_of>(key, bytes); }

bool constant_time_equal(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace predastore::digest
