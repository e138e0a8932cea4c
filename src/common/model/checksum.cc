#include "model/checksum.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/codec.h"
#include "digest/crc.h"

namespace predastore {
namespace {

using Algorithm = ChecksumAlgorithm;
using digest::HashKind;

constexpr auto kAlgorithms = std::to_array<ChecksumInfo>({
    {Algorithm::crc32, "CRC32", "x-amz-checksum-crc32", 4, true, true},
    {Algorithm::crc32c, "CRC32C", "x-amz-checksum-crc32c", 4, true, true},
    {Algorithm::crc64nvme, "CRC64NVME", "x-amz-checksum-crc64nvme", 8, true, false},
    {Algorithm::sha1, "SHA1", "x-amz-checksum-sha1", 20, false, true},
    {Algorithm::sha256, "SHA256", "x-amz-checksum-sha256", 32, false, true},
    {Algorithm::sha512, "SHA512", "x-amz-checksum-sha512", 64, false, true},
    {Algorithm::md5, "MD5", "x-amz-checksum-md5", 16, false, true},
    {Algorithm::xxhash64, "XXHASH64", "x-amz-checksum-xxhash64", 8, false, true},
    {Algorithm::xxhash3, "XXHASH3", "x-amz-checksum-xxhash3", 8, false, true},
    {Algorithm::xxhash128, "XXHASH128", "x-amz-checksum-xxhash128", 16, false, true},
});

// None for CRCs.
std::optional<HashKind> hash_kind(Algorithm algorithm) {
  switch (algorithm) {
    case Algorithm::none:
    case Algorithm::crc32:
    case Algorithm::crc32c:
    case Algorithm::crc64nvme: break;
    case Algorithm::sha1: return HashKind::sha1;
    case Algorithm::sha256: return HashKind::sha256;
    case Algorithm::sha512: return HashKind::sha512;
    case Algorithm::md5: return HashKind::md5;
    case Algorithm::xxhash64: return HashKind::xxhash64;
    case Algorithm::xxhash3: return HashKind::xxhash3;
    case Algorithm::xxhash128: return HashKind::xxhash128;
  }
  return std::nullopt;
}

}  // namespace

std::span<const ChecksumInfo> all_checksums() { return kAlgorithms; }

const ChecksumInfo& info_of(Algorithm algorithm) {
  const auto at = std::ranges::find(kAlgorithms, algorithm, &ChecksumInfo::algorithm);
  PREDA_ASSERT(at != kAlgorithms.end());
  return *at;
}

ChecksumState::ChecksumState(Algorithm algorithm) : algorithm_(algorithm) {
  if (const std::optional<HashKind> kind = hash_kind(algorithm)) hash_.emplace(*kind);
}

void ChecksumState::update(ByteSpan bytes) {
  if (hash_) {
    hash_->update(bytes);
  } else if (algorithm_ == Algorithm::crc32) {
    crc_ = digest::crc32(bytes, static_cast<std::uint32_t>(crc_));
  } else if (algorithm_ == Algorithm::crc32c) {
    crc_ = digest::crc32c(bytes, static_cast<std::uint32_t>(crc_));
  } else if (algorithm_ == Algorithm::crc64nvme) {
    crc_ = digest::crc64nvme(bytes, crc_);
  }
}

std::string ChecksumState::finish() {
  if (hash_) return hash_->finish();
  Encoder encoder;
  const std::uint64_t crc = std::exchange(crc_, 0);
  if (algorithm_ == Algorithm::crc64nvme) {
    encoder.be(crc);
  } else if (algorithm_ != Algorithm::none) {
    encoder.be(static_cast<std::uint32_t>(crc));
  }
  return std::move(encoder).take();
}

}  // namespace predastore
