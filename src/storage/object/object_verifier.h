#pragma once

#include <cstdint>
#include <optional>

#include "base/buffer.h"
#include "base/result.h"
#include "model/checksum.h"

namespace predastore::object {

// The stored checksum of a whole object against its bytes as they are read again, from the first
// to the last. A CRC64NVME is put together from those of the chunks, which have been verified, and
// a CRC32 from those of the segments; for the others every byte is looked at.
class ObjectVerifier {
 public:
  // Whether a checksum says something about the bytes one after the other.
  static bool is_of_use(const ObjectChecksum& checksum);
  explicit ObjectVerifier(ObjectChecksum expected);

  bool needs_bytes() const { return expected_.algorithm != ChecksumAlgorithm::crc64nvme; }
  bool is_costly() const;  // much more than reading them
  // `crc32`: of `bytes`, if that has been verified already.
  void add_bytes(ByteSpan bytes, std::optional<std::uint32_t> crc32 = std::nullopt);
  void add_chunk(std::uint64_t crc64nvme, std::uint64_t size_bytes);
  // After all of it. Corruption when it is another one.
  Result<void> finish();

 private:
  ObjectChecksum expected_;
  ChecksumState state_;
  std::uint64_t crc_ = 0;  // of the chunks so far
  std::uint32_t crc32_ = 0;
};

}  // namespace predastore::object
