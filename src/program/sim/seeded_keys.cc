#include "sim/seeded_keys.h"

#include <openssl/rand.h>

#include <span>

#include "base/assert.h"

namespace predastore::sim {
namespace {

SimRandom* key_source = nullptr;  // OpenSSL passes no context to the callback

int fill_from_seed(unsigned char* bytes, int count) {
  key_source->fill(std::as_writable_bytes(std::span{bytes, static_cast<std::size_t>(count)}));
  return 1;
}

constexpr RAND_METHOD kSeededMethod{nullptr, fill_from_seed, nullptr, nullptr, nullptr, nullptr};

}  // namespace

// The successor of this API cannot replace a generator that the process has already used.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

SeededKeys::SeededKeys(std::uint64_t seed) : random_(SimRandom::derive(seed, "keys")) {
  PREDA_ASSERT(key_source == nullptr);
  key_source = &random_;
  RAND_set_rand_method(&kSeededMethod);
}

SeededKeys::~SeededKeys() {
  RAND_set_rand_method(RAND_OpenSSL());
  key_source = nullptr;
}

#pragma GCC diagnostic pop

}  // namespace predastore::sim
