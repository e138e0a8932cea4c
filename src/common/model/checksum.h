#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/buffer.h"
#include "digest/hash.h"
#include "model/layout.h"

namespace predastore {

// What S3 says of an algorithm of its x-amz-checksum-* headers.
struct ChecksumInfo {
  ChecksumAlgorithm algorithm;
  std::string_view name;    // "CRC64NVME"
  std::string_view header;  // "x-amz-checksum-crc64nvme"
  std::size_t size_bytes;   // of a raw value
  bool may_be_full_object;  // of an upload in parts: comes from those of the parts alone
  bool may_be_composite;    // of an upload in parts
};

std::span<const ChecksumInfo> all_checksums();
const ChecksumInfo& info_of(ChecksumAlgorithm algorithm);  // not of `none`

// A checksum over bytes that come piece by piece. One thread at a time.
class ChecksumState {
 public:
  explicit ChecksumState(ChecksumAlgorithm algorithm);
  void update(ByteSpan bytes);
  std::string finish();  // raw, big-endian for numbers; begins anew
  ChecksumAlgorithm algorithm() const { return algorithm_; }

 private:
  ChecksumAlgorithm algorithm_;
  std::uint64_t crc_ = 0;
  std::optional<digest::Hash> hash_;
};

}  // namespace predastore
