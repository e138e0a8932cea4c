#include "volume/encoding/s2.h"

#include <algorithm>
#include <array>
#include <bit>

#include "digest/crc.h"

namespace predastore::volume {
namespace {

Error damaged_s2() { return make_error(ErrorCode::Corruption, "the compressed data is damaged"); }

// block := size:varint element...
// The low two bits of an element's first byte select a literal, or a copy with an offset of 11, 16
// or 32 bits. An 11-bit offset of 0 repeats the previous offset.
class S2BlockDecoder {
 public:
  explicit S2BlockDecoder(std::string_view block) : rest_(block) {}

  Result<std::string> run() && {
    for (unsigned shift = 0;; shift += 7) {
      const std::size_t byte = number(1);
      size_bytes_ |= (byte & 0x7fU) << shift;
      if (size_bytes_ > kS2BlockMaxBytes || shift > 28) return damaged_s2();
      if (byte < 0x80) break;
    }
    output_.reserve(size_bytes_);
    while (is_valid_ && !rest_.empty()) decode_element();
    if (!is_valid_ || output_.size() != size_bytes_) return damaged_s2();
    return std::move(output_);
  }

 private:
  std::string_view take(std::size_t count) {
    const std::string_view bytes = rest_.substr(0, count);
    rest_.remove_prefix(bytes.size());
    is_valid_ = is_valid_ && bytes.size() == count;
    return bytes;
  }
  std::size_t number(std::size_t width_bytes) { return from_little_endian(take(width_bytes)); }

  void decode_element() {
    constexpr std::array<std::size_t, 3> kLongRepeatBases{8, 260, 65'540};
    const std::size_t tag = number(1);
    const std::size_t kind = tag & 3U, value = tag >> 2U;
    if (kind == 0) return append_literal(1 + (value < 60 ? value : number(value - 59)));
    if (kind > 1) {
      distance_ = number(kind == 2 ? 2 : 4);
      return append_copy(value + 1);
    }
    const std::size_t code = value & 7U;
    const std::size_t distance = (value >> 3U) << 8U | number(1);
    if (distance != 0) distance_ = distance;
    const bool is_long_repeat = distance == 0 && code >= 5;
    append_copy(is_long_repeat ? kLongRepeatBases.at(code - 5) + number(code - 4) : code + 4);
  }

  void append_literal(std::size_t count) {
    is_valid_ = is_valid_ && count <= size_bytes_ - output_.size();
    if (is_valid_) output_ += take(count);
  }

  // A copy that overlaps its own output repeats a pattern, so each step can double.
  void append_copy(std::size_t count) {
    is_valid_ = is_valid_ && count <= size_bytes_ - output_.size() && distance_ > 0 &&
                distance_ <= output_.size();
    if (!is_valid_) return;
    const std::size_t start = output_.size() - distance_;
    while (count > 0) {
      const std::size_t step = std::min(count, output_.size() - start);
      output_.append(output_, start, step);
      count -= step;
    }
  }

  std::string_view rest_;
  std::string output_;
  std::size_t size_bytes_ = 0;
  std::size_t distance_ = 0;
  bool is_valid_ = true;
};

}  // namespace

Result<std::string> decompress_s2_block(std::string_view block) {
  return S2BlockDecoder{block}.run();
}

// chunk := type[1] size[3] body. The body of a data chunk starts with a masked CRC-32C of its data.
Result<std::string> S2Stream::next_chunk() {
  constexpr std::uint32_t kCompressed = 0, kUncompressed = 1, kFirstSkippable = 0x80;
  constexpr std::size_t kFieldBytes = 4;
  PREDA_TRY(const std::string header, stored_.read(stored_offset_, kFieldBytes));
  const std::uint32_t type = from_little_endian(header) & 0xffU;
  const std::size_t body_bytes = from_little_endian(header) >> 8U;
  std::string data;
  if (type < kFirstSkippable) {  // not the stream's identifier, its index, or padding
    if (type > kUncompressed || body_bytes < kFieldBytes) return damaged_s2();
    PREDA_TRY(const std::string crc, stored_.read(stored_offset_ + kFieldBytes, kFieldBytes));
    PREDA_TRY(data, stored_.read(stored_offset_ + 2 * kFieldBytes, body_bytes - kFieldBytes));
    if (type == kCompressed) {
      PREDA_TRY(data, decompress_s2_block(data));
    }
    if (data.size() > std::min<std::uint64_t>(kS2BlockMaxBytes, size_bytes_ - plain_offset_) ||
        from_little_endian(crc) != std::rotr(digest::crc32c(as_bytes(data)), 15) + 0xa282'ead8U)
      return damaged_s2();
  }
  stored_offset_ += kFieldBytes + body_bytes;
  plain_offset_ += data.size();
  return data;
}

Result<Buffer> S2Stream::read(std::uint64_t offset_bytes) {
  PREDA_ASSERT(offset_bytes < size_bytes_);
  if (offset_bytes < plain_offset_) stored_offset_ = plain_offset_ = 0;
  std::string data;
  while (plain_offset_ <= offset_bytes) {
    PREDA_TRY(data, next_chunk());
  }
  // Data beyond the recorded size fails the last read, so that no object is shortened.
  while (plain_offset_ == size_bytes_ && stored_offset_ != stored_.size_bytes()) {
    PREDA_CHECK(next_chunk());
  }
  const std::size_t skipped_bytes = data.size() - (plain_offset_ - offset_bytes);
  return Buffer::take(std::move(data)).slice(skipped_bytes);
}

}  // namespace predastore::volume
