#include "s3/minio/archive_input.h"

#define ZLIB_CONST
#include <zlib.h>

#include <algorithm>
#include <utility>

namespace predastore::s3 {
namespace {

constexpr std::size_t kArchiveMagicBytes = 10;
constexpr std::size_t kInflatedPieceBytes = std::size_t{64} << 10;
constexpr int kGzipWindowBits = 16 + MAX_WBITS;

// Zstandard, LZ4, S2 or Snappy, xz, ZIP and bzip2.
bool has_unsupported_magic(std::string_view start) {
  for (const char* magic :
       {"\x28\xb5\x2f\xfd", "\x04\x22\x4d\x18", "\xff\x06", "\xfd\x37zXZ", "PK\x03\x04"}) {
    if (start.starts_with(magic)) return true;
  }
  return start.starts_with("BZh") && start.substr(0, kArchiveMagicBytes).ends_with("1AY&SY");
}

}  // namespace

S3Error invalid_archive(const std::string& reason) {
  return {S3Code::InvalidRequest, "The archive is not valid: " + reason + "."};
}

S3Error unsupported_archive(const std::string& reason) {
  return {S3Code::NotImplemented, "The archive cannot be extracted: " + reason + "."};
}

void ArchiveInput::EndInflate::operator()(z_stream_s* stream) const {
  inflateEnd(stream);
  std::default_delete<z_stream>{}(stream);
}

void ArchiveInput::add(Buffer piece) {
  PREDA_ASSERT(needs_piece());
  is_closed_ = piece.empty();
  input_ = std::move(piece);
}

S3Result<Buffer> ArchiveInput::next() {
  if (!is_detected_) {
    PREDA_CHECK(detect_format());
  }
  if (gzip_ != nullptr) return decompress();
  return std::exchange(input_, {});
}

S3Result<void> ArchiveInput::detect_format() {
  start_ += std::exchange(input_, {}).text();
  if (start_.size() < kArchiveMagicBytes && !is_closed_) return {};
  if (has_unsupported_magic(start_))
    return unsupported_archive("send a tar file, uncompressed or with gzip");
  if (start_.starts_with("\x1f\x8b")) {
    gzip_.reset(new z_stream{});
    if (inflateInit2(gzip_.get(), kGzipWindowBits) != Z_OK) return S3Code::InternalError;
  }
  input_ = Buffer::take(std::exchange(start_, {}));
  is_detected_ = true;
  return {};
}

S3Result<Buffer> ArchiveInput::decompress() {
  MutableBuffer output{kInflatedPieceBytes};
  gzip_->next_out = reinterpret_cast<Bytef*>(output.data());
  gzip_->avail_out = kInflatedPieceBytes;
  while (gzip_->avail_out > 0 && (has_output_ || !input_.empty())) {
    // Zero padding or another gzip stream can follow a complete one.
    if (is_gzip_complete_) {
      input_ = input_.slice(std::min(input_.text().find_first_not_of('\0'), input_.size()));
      if (input_.empty()) break;
      inflateReset(gzip_.get());
    }
    gzip_->next_in = reinterpret_cast<const Bytef*>(input_.data());
    gzip_->avail_in = static_cast<uInt>(input_.size());
    const int status = inflate(gzip_.get(), Z_NO_FLUSH);
    if (status != Z_OK && status != Z_STREAM_END && status != Z_BUF_ERROR)
      return invalid_archive("the gzip data is damaged");
    input_ = input_.slice(input_.size() - gzip_->avail_in);
    is_gzip_complete_ = status == Z_STREAM_END;
    has_output_ = !is_gzip_complete_ && gzip_->avail_out == 0;
  }
  const std::size_t size = kInflatedPieceBytes - gzip_->avail_out;
  if (size == 0 && is_closed_ && !is_gzip_complete_)
    return invalid_archive("the gzip data is truncated");
  return std::move(output).freeze(size);
}

}  // namespace predastore::s3
