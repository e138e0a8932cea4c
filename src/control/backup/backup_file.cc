#include "backup/backup_file.h"

#include <utility>

#include "base/codec.h"
#include "digest/crc.h"
#include "model/limits.h"
#include "segment/codec.h"

namespace predastore::backup {
namespace {

constexpr std::string_view kMagic = "PSMB";
constexpr std::uint32_t kVersion = 1;
constexpr std::uint8_t kHead = 1;
constexpr std::uint8_t kRecords = 2;
constexpr std::uint8_t kEnd = 3;
// Beyond what is compressed at once only a single record may go: then the block is stored raw.
constexpr std::size_t kBlockBytesGoal = kSegmentSizeBytes - 4096;
constexpr std::size_t kBlockBytesMax = 64u << 20;

Error damaged(const char* what) {
  return make_error(ErrorCode::Corruption, std::string("corrupt backup: ") + what);
}

}  // namespace

BackupEncoder::BackupEncoder(const BackupHead& head) {
  out_ = Encoder{}.raw(as_bytes(kMagic)).le(kVersion).str();
  Encoder payload;
  payload.le(static_cast<std::uint32_t>(head.level)).raw(head.cluster.span());
  payload.le(head.index).le(head.term).le(head.made_ms);
  payload.string(head.level_build).string(head.build);
  add_block(kHead, std::move(payload).take());
}

void BackupEncoder::add(std::string_view family, std::string_view key, std::string_view value) {
  const std::size_t size_bytes = 2 * sizeof(std::uint32_t) + key.size() + value.size();
  if (!records_.empty() && (family != family_ || records_.size() + size_bytes > kBlockBytesGoal))
    end_records();
  if (records_.empty()) {
    family_ = family;
    records_ = Encoder{}.string(family).str();
  }
  records_ += Encoder{}.string(key).string(value).str();
  ++record_count_;
}

void BackupEncoder::end_records() {
  if (!records_.empty()) add_block(kRecords, std::exchange(records_, {}));
}

BackupEncoder::Totals BackupEncoder::end_block() {
  end_records();
  return {record_count_, crc32_};
}

void BackupEncoder::finish() {
  end_records();
  add_block(kEnd, Encoder{}.le(record_count_).str());
}

std::string BackupEncoder::take() { return std::exchange(out_, {}); }

void BackupEncoder::add_block(std::uint8_t kind, std::string payload) {
  const auto logical_size_bytes = static_cast<std::uint32_t>(payload.size());
  segment::EncodedPayload encoded{segment::Codec::raw, Buffer::take(std::move(payload))};
  if (encoded.stored.size() <= kSegmentSizeBytes)
    encoded = segment::encode_payload(segment::Codec::zstd, std::move(encoded.stored));
  crc32_ = digest::crc32(encoded.stored, crc32_);
  Encoder head;
  head.le(kind).le(static_cast<std::uint8_t>(encoded.codec)).le(logical_size_bytes);
  head.le(static_cast<std::uint32_t>(encoded.stored.size())).le(crc32_);
  out_ += head.str();
  out_ += encoded.stored.text();
}

Result<void> BackupDecoder::begin(ByteSpan file_head) {
  Decoder in(file_head);
  const auto magic = as_text(in.raw(kMagic.size()));
  const auto version = in.le<std::uint32_t>();
  if (!in.finished() || magic != kMagic)
    return make_error(ErrorCode::Corruption, "the file is not a metadata backup");
  if (version != kVersion)
    return make_error(
        ErrorCode::Unsupported,
        "unsupported backup version " + std::to_string(version) + ": install a later build");
  return {};
}

Result<std::size_t> BackupDecoder::begin_block(ByteSpan block_head) {
  Decoder in(block_head);
  kind_ = in.le<std::uint8_t>();
  codec_ = in.le<std::uint8_t>();
  logical_size_bytes_ = in.le<std::uint32_t>();
  stored_size_bytes_ = in.le<std::uint32_t>();
  expected_crc32_ = in.le<std::uint32_t>();
  if (!in.finished()) return damaged("truncated block");
  if (is_at_end_) return damaged("unexpected data after the last block");
  const bool is_in_place = head_.has_value() ? kind_ == kRecords || kind_ == kEnd : kind_ == kHead;
  if (!is_in_place || !segment::is_known_codec(codec_) || logical_size_bytes_ > kBlockBytesMax ||
      stored_size_bytes_ > logical_size_bytes_ || stored_size_bytes_ == 0)
    return damaged("invalid block header");
  return std::size_t{stored_size_bytes_};
}

Result<BackupDecoder::Block> BackupDecoder::end_block(Buffer payload) {
  if (payload.size() != stored_size_bytes_) return damaged("truncated block");
  crc32_ = digest::crc32(payload, crc32_);
  if (crc32_ != expected_crc32_) return damaged("damaged or missing block");
  // Its head is not part of the sum: what it says has to fit.
  PREDA_TRY(payload, segment::decode_payload(codec_, std::move(payload), logical_size_bytes_));
  if (kind_ == kRecords) return read_records(payload);
  if (kind_ == kHead) {
    PREDA_CHECK(read_head(payload));
    return Block{};
  }
  Decoder in(payload);
  const auto count = in.le<std::uint64_t>();
  if (!in.finished() || count != record_count_) return damaged("record count mismatch");
  is_at_end_ = true;
  return Block{};
}

Result<void> BackupDecoder::read_head(ByteSpan payload) {
  Decoder in(payload);
  BackupHead head;
  head.level = static_cast<FeatureLevel>(in.le<std::uint32_t>());
  const ByteSpan cluster = in.raw(sizeof(ClusterId));
  if (!in.ok()) return damaged("invalid header");
  head.cluster = ClusterId::from(cluster);
  head.index = in.le<std::uint64_t>();
  head.term = in.le<std::uint64_t>();
  head.made_ms = in.le<std::uint64_t>();
  head.level_build = in.string();
  head.build = in.string();
  if (!in.finished() || head.index == 0 || head.term == 0) return damaged("invalid header");
  head_ = std::move(head);
  return {};
}

Result<BackupDecoder::Block> BackupDecoder::read_records(ByteSpan payload) {
  Decoder in(payload);
  Block block;
  block.family = in.string();
  while (in.ok() && in.remaining() > 0) {
    Record record;
    record.key = in.string();
    record.value = in.string();
    block.records.push_back(std::move(record));
  }
  if (!in.finished() || block.family.empty() || block.records.empty())
    return damaged("invalid records");
  record_count_ += block.records.size();
  return block;
}

}  // namespace predastore::backup
