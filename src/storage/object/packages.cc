#include "object/packages.h"

#include <algorithm>
#include <cstring>
#include <string>

#include "object/data_key.h"

namespace predastore::object {
namespace {

static_assert(kPackageTagBytes == crypto::AesGcm::kTagBytes);

// The index as 11 bytes, big-endian, then 1 for the last package of a part and 0 for the others.
crypto::AesGcm::Nonce package_nonce(std::uint64_t index, bool is_last) {
  crypto::AesGcm::Nonce nonce{};
  for (std::size_t i = 0; i < sizeof(index); ++i)
    nonce[10 - i] = static_cast<std::byte>(index >> (8 * i));
  nonce[11] = is_last ? std::byte{1} : std::byte{0};
  return nonce;
}

Error unauthentic(const ObjectPart& part, std::uint64_t index) {
  return make_error(ErrorCode::Corruption,
                    "failed to authenticate package " + std::to_string(index) + " of part " +
                        std::to_string(part.part_number.value()) + ": wrong key or modified data");
}

}  // namespace

std::uint64_t package_begin(std::uint64_t plain_offset) {
  return plain_offset / kPackagePlainBytes * kPackageBytes;
}

std::uint64_t package_end(const ObjectPart& part, std::uint64_t plain_offset) {
  return std::min(package_begin(plain_offset) + kPackageBytes, part.stored_size_bytes());
}

// ---- PackageEncoder

Result<PackageEncoder> PackageEncoder::make(const crypto::Secret& data_key, PartNumber number,
                                            std::string_view salt) {
  PREDA_TRY(crypto::AesGcm cipher, crypto::AesGcm::make(part_key(data_key, number, salt)));
  return PackageEncoder{std::move(cipher)};
}

Result<void> PackageEncoder::encrypt(ByteSpan plaintext, bool is_end, MutableByteSpan out) {
  PREDA_ASSERT(!has_ended_ && out.size() == encrypted_size(plaintext.size()));
  PREDA_ASSERT(is_end || plaintext.size() % kPackagePlainBytes == 0);
  while (!plaintext.empty()) {
    const std::size_t size = std::min(plaintext.size(), kPackagePlainBytes);
    has_ended_ = is_end && size == plaintext.size();
    PREDA_CHECK(cipher_.encrypt(package_nonce(next_index_++, has_ended_), plaintext.first(size),
                                out.first(size + kPackageTagBytes)));
    plaintext = plaintext.subspan(size);
    out = out.subspan(size + kPackageTagBytes);
  }
  return {};
}

// ---- PackageDecoder

PackageDecoder::PackageDecoder(const crypto::Secret& data_key, std::span<const ObjectPart> parts,
                               std::uint64_t offset_bytes, std::uint64_t size_bytes)
    : data_key_(data_key),
      parts_(parts),
      index_(offset_bytes / kPackagePlainBytes),
      skipped_bytes_(offset_bytes % kPackagePlainBytes),
      left_bytes_(size_bytes) {
  PREDA_ASSERT(offset_bytes == 0 || (!parts.empty() && offset_bytes < parts.front().size_bytes));
}

std::size_t PackageDecoder::output_bytes_max(std::span<const Buffer> pieces) const {
  std::size_t bytes = partial_bytes_;
  for (const Buffer& piece : pieces) bytes += piece.size();
  return bytes;
}

Result<Buffer> PackageDecoder::decrypt(std::span<const Buffer> pieces, MutableBuffer memory) {
  PREDA_ASSERT(memory.size() >= output_bytes_max(pieces));
  std::size_t filled = 0;
  std::size_t begin = 0;
  std::size_t size = 0;
  for (const Buffer& piece : pieces) {
    for (ByteSpan input = piece.bytes(); !input.empty();) {
      PREDA_TRY(const std::size_t package_bytes, next_package_bytes());
      const ByteSpan package = take_package(input, package_bytes);
      if (package.empty()) break;
      const ObjectPart& part = parts_.front();
      const bool is_last = index_ + 1 == package_count(part.size_bytes);
      const std::size_t plain_bytes = package_bytes - kPackageTagBytes;
      const Result<void> opened = cipher_->decrypt(package_nonce(index_, is_last), package,
                                                   memory.bytes().subspan(filled, plain_bytes));
      if (!opened && opened.error().code == ErrorCode::Corruption) return unauthentic(part, index_);
      if (!opened) return opened.error();
      const std::size_t skipped = std::exchange(skipped_bytes_, 0);
      const std::size_t wanted = std::min<std::uint64_t>(plain_bytes - skipped, left_bytes_);
      begin += skipped;
      size += wanted;
      left_bytes_ -= wanted;
      filled += plain_bytes;
      ++index_;
    }
  }
  return std::move(memory).freeze(filled).slice(begin, size);
}

Result<std::size_t> PackageDecoder::next_package_bytes() {
  while (!parts_.empty() && index_ == package_count(parts_.front().size_bytes)) {
    parts_ = parts_.subspan(1);
    cipher_.reset();
    index_ = 0;
  }
  if (parts_.empty() || left_bytes_ == 0)
    return make_error(ErrorCode::Corruption, "the encrypted data is longer than its recorded size");
  const ObjectPart& part = parts_.front();
  if (!cipher_) {
    PREDA_TRY(cipher_, crypto::AesGcm::make(part_key(data_key_, part.part_number, part.salt)));
  }
  const std::uint64_t rest = part.size_bytes - index_ * kPackagePlainBytes;
  return std::min<std::uint64_t>(rest, kPackagePlainBytes) + kPackageTagBytes;
}

// Packages coincide with segments, except in a short stripe, whose segments are shorter.
ByteSpan PackageDecoder::take_package(ByteSpan& input, std::size_t package_bytes) {
  const ByteSpan taken = input.first(std::min(input.size(), package_bytes - partial_bytes_));
  input = input.subspan(taken.size());
  if (taken.size() == package_bytes) return taken;
  if (partial_.size() < package_bytes) partial_ = MutableBuffer{package_bytes};
  std::memcpy(partial_.data() + partial_bytes_, taken.data(), taken.size());
  partial_bytes_ += taken.size();
  if (partial_bytes_ < package_bytes) return {};
  return partial_.bytes().first(std::exchange(partial_bytes_, 0));
}

}  // namespace predastore::object
