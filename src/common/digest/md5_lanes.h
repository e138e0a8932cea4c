#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "digest/md5_blocks.h"

namespace predastore::digest {

// MD5 of a stream whose bytes may be hashed together with those of other streams: up to
// kMd5LanesMax of them take little more time than one. One thread at a time.
class Md5Stream {
 public:
  void update(ByteSpan bytes);
  std::string finish();  // 16 raw bytes; begins anew

  // The intermediate state, for another node to continue: {A, B, C, D u32 each, size u64, the bytes
  // of the incomplete block}, little-endian. restore() returns false if it is malformed.
  std::string save() const;
  bool restore(std::string_view saved);

 private:
  friend class Md5Lanes;
  Md5State state_ = kInitial;
  std::array<std::byte, kMd5BlockBytes> rest_{};  // of a block that is not whole yet
  std::uint64_t size_bytes_ = 0;

  static constexpr Md5State kInitial = {0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476};
  std::size_t rest_size() const { return static_cast<std::size_t>(size_bytes_ % kMd5BlockBytes); }
  void run_blocks(ByteSpan blocks);
  ByteSpan fill_rest(ByteSpan bytes);
};

// What one stream has to hash, in order.
struct Md5Work {
  Md5Stream* stream = nullptr;
  std::vector<ByteSpan> pieces;
};

// Hashes all of them, as many as kMd5LanesMax at a time. Each stream once.
void update_together(std::span<Md5Work> works, Md5Vectors vectors = best_vectors());

}  // namespace predastore::digest
