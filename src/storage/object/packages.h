#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "base/buffer.h"
#include "base/result.h"
#include "crypto/aes_gcm.h"
#include "crypto/secret.h"
#include "model/layout.h"

// The stored form of encrypted parts. See docs/internals/formats/encryption.md.
namespace predastore::object {

// Encrypts one part from its first byte to its last.
class PackageEncoder {
 public:
  // A salt must never be used twice with one data key and part number.
  static Result<PackageEncoder> make(const crypto::Secret& data_key, PartNumber number,
                                     std::string_view salt);

  // `plaintext` fills whole packages unless it ends the part. `out` has its encrypted_size().
  Result<void> encrypt(ByteSpan plaintext, bool is_end, MutableByteSpan out);
  // Whether the packages so far are a valid part: there are none, or the last is marked.
  bool is_complete() const { return next_index_ == 0 || has_ended_; }

 private:
  explicit PackageEncoder(crypto::AesGcm cipher) : cipher_(std::move(cipher)) {}

  crypto::AesGcm cipher_;
  std::uint64_t next_index_ = 0;
  bool has_ended_ = false;
};

// Decrypts a range of consecutive parts. The input is the packages that the range touches, in
// pieces of any size, and is never modified: downloads share their buffers.
class PackageDecoder {
 public:
  // The range begins `offset_bytes` into the plaintext of the first part. The key and the parts
  // outlive this.
  PackageDecoder(const crypto::Secret& data_key, std::span<const ObjectPart> parts,
                 std::uint64_t offset_bytes, std::uint64_t size_bytes);

  // The memory that decrypt() needs for these pieces.
  std::size_t output_bytes_max(std::span<const Buffer> pieces) const;
  // Returns the next bytes of the range, in `memory`. All are authenticated; an incomplete package
  // waits for the next call. After an error, which is Corruption for wrong input, do not continue.
  Result<Buffer> decrypt(std::span<const Buffer> pieces, MutableBuffer memory);
  bool is_complete() const { return left_bytes_ == 0; }

 private:
  // The stored size of the next package, after moving on to the part that has it.
  Result<std::size_t> next_package_bytes();
  // Consumes bytes of `input`, and returns the next package once it is complete.
  ByteSpan take_package(ByteSpan& input, std::size_t package_bytes);

  const crypto::Secret& data_key_;
  std::span<const ObjectPart> parts_;     // from the current one on
  std::optional<crypto::AesGcm> cipher_;  // of the current part
  std::uint64_t index_;                   // of the next package in the current part
  std::size_t skipped_bytes_;             // plaintext of the next package before the range
  std::uint64_t left_bytes_;
  MutableBuffer partial_;  // a package that spans pieces
  std::size_t partial_bytes_ = 0;
};

// The stored offsets at which the package with this plaintext byte of `part` begins and ends.
std::uint64_t package_begin(std::uint64_t plain_offset);
std::uint64_t package_end(const ObjectPart& part, std::uint64_t plain_offset);

}  // namespace predastore::object
