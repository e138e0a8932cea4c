#include "net/plain_records.h"

#include <algorithm>
#include <cstring>

#include "base/codec.h"
#include "digest/crc.h"

namespace predastore::net {
namespace {

// Enough for the headers between two segments. Payload in the buffer costs a second copy.
constexpr std::size_t kLookAheadBytes = 256;

}  // namespace

std::string encode_plain_record(ByteSpan checked, std::size_t raw_bytes) {
  PREDA_ASSERT(checked.size() <= kPlainCheckedMaxBytes && raw_bytes <= kPlainRawMaxBytes);
  Encoder fields;
  fields.le(static_cast<std::uint16_t>(checked.size())).le(static_cast<std::uint32_t>(raw_bytes));
  fields.le(digest::crc32(checked));
  const std::string header = std::move(fields).take();
  Encoder record;
  record.raw(as_bytes(header)).le(digest::crc32(as_bytes(header))).raw(checked);
  return std::move(record).take();
}

Result<std::size_t> PlainRecordReader::read(MutableByteSpan into) {
  if (record_bytes_ == 0) {
    PREDA_CHECK(begin_record());
  }
  const std::size_t count = std::min({into.size(), record_bytes_, end_ - begin_});
  std::memcpy(into.data(), buffer_.data() + begin_, count);
  begin_ += count;
  record_bytes_ -= count;
  return count;
}

// Has no effect until the header and the checked bytes are complete.
Result<void> PlainRecordReader::begin_record() {
  const ByteSpan input = ByteSpan{buffer_}.subspan(begin_, end_ - begin_);
  if (input.size() < kPlainHeaderBytes) return {};
  Decoder in{input};
  const std::size_t checked_bytes = in.le<std::uint16_t>();
  const std::size_t raw_bytes = in.le<std::uint32_t>();
  const auto checked_crc = in.le<std::uint32_t>();
  const auto header_crc = in.le<std::uint32_t>();
  if (header_crc != digest::crc32(input.first(kPlainHeaderBytes - sizeof(header_crc))))
    return make_error(ErrorCode::Corruption, "CRC mismatch in a received record header");
  if (checked_bytes > kPlainCheckedMaxBytes || raw_bytes > kPlainRawMaxBytes ||
      checked_bytes + raw_bytes == 0)
    return make_error(ErrorCode::Corruption, "the peer sent an invalid record");
  if (in.remaining() < checked_bytes) return {};
  if (checked_crc != digest::crc32(in.raw(checked_bytes)))
    return make_error(ErrorCode::Corruption, "CRC mismatch in a received record");
  begin_ += kPlainHeaderBytes;
  record_bytes_ = checked_bytes + raw_bytes;
  return {};
}

PlainRecordReader::Space PlainRecordReader::prepare(MutableByteSpan into) {
  std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
  end_ -= begin_;
  begin_ = 0;
  const MutableByteSpan unused = MutableByteSpan{buffer_}.subspan(end_);
  if (record_bytes_ == 0) return {{}, unused};
  PREDA_ASSERT(end_ == 0);
  return {into.first(std::min(into.size(), record_bytes_)), unused.first(kLookAheadBytes)};
}

std::size_t PlainRecordReader::commit(const Space& space, std::size_t received_bytes) {
  const std::size_t direct_bytes = std::min(received_bytes, space.direct.size());
  record_bytes_ -= direct_bytes;
  end_ += received_bytes - direct_bytes;
  return direct_bytes;
}

}  // namespace predastore::net
