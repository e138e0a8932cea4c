#include "object/object_verifier.h"

#include <string>
#include <utility>

#include "base/codec.h"
#include "digest/crc.h"

namespace predastore::object {

bool ObjectVerifier::is_of_use(const ObjectChecksum& checksum) {
  return checksum.algorithm != ChecksumAlgorithm::none &&
         checksum.type == ChecksumType::full_object;
}

ObjectVerifier::ObjectVerifier(ObjectChecksum expected)
    : expected_(std::move(expected)), state_(expected_.algorithm) {}

bool ObjectVerifier::is_costly() const {
  return expected_.algorithm != ChecksumAlgorithm::crc32 &&
         expected_.algorithm != ChecksumAlgorithm::crc32c && needs_bytes();
}

void ObjectVerifier::add_bytes(ByteSpan bytes, std::optional<std::uint32_t> crc32) {
  if (expected_.algorithm == ChecksumAlgorithm::crc32) {
    crc32_ =
        crc32 ? digest::crc32_combine(crc32_, *crc32, bytes.size()) : digest::crc32(bytes, crc32_);
  } else if (needs_bytes()) {
    state_.update(bytes);
  }
}

void ObjectVerifier::add_chunk(std::uint64_t crc64nvme, std::uint64_t size_bytes) {
  if (!needs_bytes()) crc_ = digest::crc64nvme_combine(crc_, crc64nvme, size_bytes);
}

Result<void> ObjectVerifier::finish() {
  std::string value;
  if (expected_.algorithm == ChecksumAlgorithm::crc32) {
    value = Encoder{}.be(crc32_).str();
  } else if (needs_bytes()) {
    value = state_.finish();
  } else {
    value = Encoder{}.be(crc_).str();
  }
  if (value == expected_.value) return {};
  return make_error(ErrorCode::Corruption, "object checksum mismatch");
}

}  // namespace predastore::object
