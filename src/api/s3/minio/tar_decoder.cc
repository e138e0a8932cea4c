#include "s3/minio/tar_decoder.h"

#include <algorithm>
#include <utility>

#include "base/parse.h"
#include "model/limits.h"
#include "s3wire/query.h"
#include "s3wire/range.h"

namespace predastore::s3 {
namespace {

// archive = { [extension...] header data } [zeros]; each part is padded to a block.
constexpr std::size_t kTarBlockBytes = 512;
constexpr std::size_t kTarExtensionMaxBytes = std::size_t{64} << 10;
constexpr std::uint64_t kTarFillerMaxBytes = 4 << 20;  // enough for `tar --blocking-factor 8192`
constexpr std::uint64_t kTarFillerPerMemberBytes = 8 << 10;
constexpr std::size_t kTarTypeOffset = 156;

std::string_view until_nul(std::string_view text) { return text.substr(0, text.find('\0')); }

struct TarField {
  std::size_t offset;
  std::size_t size;
  std::string_view in(std::string_view block) const {
    return until_nul(block.substr(offset, size));
  }
};
constexpr TarField kTarName{0, 100};
constexpr TarField kTarSize{124, 12};
constexpr TarField kTarChecksum{148, 8};
constexpr TarField kTarMagic{257, 6};
constexpr TarField kTarPrefix{345, 155};

bool is_all_zeros(std::string_view bytes) {
  return bytes.find_first_not_of('\0') == std::string_view::npos;
}

std::uint64_t tar_padding(std::uint64_t size_bytes) {
  return (kTarBlockBytes - size_bytes % kTarBlockBytes) % kTarBlockBytes;
}

std::optional<std::uint64_t> parse_tar_number(std::string_view field) {
  return parse_integer<std::uint64_t>(strip(field, " "), 8);
}

bool has_valid_tar_checksum(std::string_view block) {
  std::uint64_t sum = kTarChecksum.size * std::uint64_t{' '};
  for (const char c : block) sum += static_cast<unsigned char>(c);
  for (const char c : block.substr(kTarChecksum.offset, kTarChecksum.size))
    sum -= static_cast<unsigned char>(c);
  return parse_tar_number(kTarChecksum.in(block)) == sum;
}

std::string printable_member(std::string_view path) {
  return encode_uri(path.substr(0, kKeyMaxBytes), true);
}

S3Error archive_too_large(const std::string& limit) {
  return {S3Code::EntityTooLarge, "The archive contains more than " + limit + ". Split it."};
}

}  // namespace

S3Result<std::string> clean_member_path(std::string_view path) {
  std::string clean;
  for (std::string_view rest = path; !rest.empty();) {
    const std::string_view segment = take_until(rest, '/');
    if (segment == "..")
      return invalid_archive("the path " + printable_member(path) + " contains \"..\"");
    if (segment.empty() || segment == ".") continue;
    if (!clean.empty()) clean += '/';
    clean += segment;
  }
  return clean;
}

S3Result<TarEvent> TarDecoder::next() {
  if (ready_.empty()) {
    PREDA_TRY(ready_, input_.next());
    if (ready_.empty() && input_.needs_piece()) return TarEvent{TarEvent::Kind::needs_piece};
    if (ready_.empty()) return finish();
    total_bytes_ += ready_.size();
    if (total_bytes_ > kPutSizeMaxBytes) return archive_too_large("5 GiB");
  }
  if (data_bytes_ > 0) {
    Buffer data = take(data_bytes_);
    data_bytes_ -= data.size();
    return TarEvent{.kind = TarEvent::Kind::data, .data = std::move(data)};
  }
  padding_bytes_ -= take(padding_bytes_).size();
  if (has_end_marker_) {
    PREDA_CHECK(count_filler(ready_.size()));
    if (is_all_zeros(take(ready_.size()).text())) return TarEvent{};
    return invalid_archive("data follows the end marker");
  }
  const std::uint64_t wanted = extension_type_ == 0 ? kTarBlockBytes : extension_bytes_;
  collected_ += take(wanted - collected_.size()).text();
  if (collected_.size() < wanted) return TarEvent{};
  const std::string complete = std::exchange(collected_, {});
  if (extension_type_ == 0) return read_header(complete);
  PREDA_CHECK(read_extension(std::exchange(extension_type_, '\0'), complete));
  padding_bytes_ = tar_padding(complete.size());
  return TarEvent{};
}

Buffer TarDecoder::take(std::uint64_t max_bytes) {
  Buffer taken = ready_.slice(0, std::min<std::uint64_t>(max_bytes, ready_.size()));
  ready_ = ready_.slice(taken.size());
  return taken;
}

// Filler compresses a thousandfold and stores nothing, so no quota limits its cost.
S3Result<void> TarDecoder::count_filler(std::uint64_t size_bytes) {
  filler_bytes_ += size_bytes;
  if (filler_bytes_ <= kTarFillerMaxBytes + members_ * kTarFillerPerMemberBytes) return {};
  return invalid_archive("it has more than 4 MiB of padding and extended headers");
}

// As in GNU tar, the end marker is optional.
S3Result<TarEvent> TarDecoder::finish() const {
  if (total_bytes_ == 0 || data_bytes_ > 0 || padding_bytes_ > 0 || !collected_.empty() ||
      extension_type_ != 0 || expects_member_)
    return invalid_archive("it is truncated, or not a tar file");
  return TarEvent{TarEvent::Kind::end};
}

S3Result<TarEvent> TarDecoder::read_header(std::string_view block) {
  has_end_marker_ = is_all_zeros(block);
  if (has_end_marker_) return TarEvent{};
  const auto size = parse_tar_number(kTarSize.in(block));
  if (!size || !has_valid_tar_checksum(block))
    return invalid_archive("the tar header of member " + std::to_string(members_ + 1) +
                           " is damaged");
  const char type = block[kTarTypeOffset];
  // x and g: pax records for one member and for all. L and K: GNU's long path and link target.
  if (type != 'x' && type != 'g' && type != 'L' && type != 'K')
    return begin_member(block, std::exchange(next_size_bytes_, std::nullopt).value_or(*size));
  if (*size > kTarExtensionMaxBytes) return invalid_archive("an extended header exceeds 64 KiB");
  PREDA_CHECK(count_filler(kTarBlockBytes + *size));
  extension_type_ = type;
  extension_bytes_ = *size;
  if (type != 'g') expects_member_ = true;
  return TarEvent{};
}

S3Result<TarEvent> TarDecoder::begin_member(std::string_view block, std::uint64_t size_bytes) {
  if (++members_ > kTarMembersMax)
    return archive_too_large(std::to_string(kTarMembersMax) + " members");
  if (size_bytes > kPutSizeMaxBytes) return archive_too_large("5 GiB");
  expects_member_ = false;
  std::string name{kTarName.in(block)};
  if (kTarMagic.in(block) == "ustar" && !kTarPrefix.in(block).empty())
    name = std::string{kTarPrefix.in(block)} + '/' + name;
  name = std::exchange(next_path_, std::nullopt).value_or(name);
  PREDA_TRY(std::string path, clean_member_path(name));
  const char type = block[kTarTypeOffset];
  if (type != '0' && type != '\0' && type != '5')
    return unsupported_archive(
        printable_member(name) +
        " is a link, or a special or sparse file; archive only regular files and directories");
  if (type == '5' || name.ends_with('/')) {
    if (size_bytes > 0) return invalid_archive("directory " + printable_member(name) + " has data");
    return TarEvent{TarEvent::Kind::directory, std::move(path)};
  }
  if (path.empty()) return invalid_archive("a file has no name");
  data_bytes_ = size_bytes;
  padding_bytes_ = tar_padding(size_bytes);
  return TarEvent{TarEvent::Kind::file, std::move(path), size_bytes};
}

// A pax record is "LENGTH NAME=VALUE\n". Its length includes the number itself.
S3Result<void> TarDecoder::read_extension(char type, std::string_view text) {
  if (type == 'L') next_path_ = until_nul(text);
  if (type == 'L' || type == 'K') return {};
  while (!text.empty()) {
    const std::string_view digits = text.substr(0, text.find(' '));
    const std::uint64_t length = parse_decimal(digits).value_or(0);
    if (length < digits.size() + 2 || length > text.size() || text[length - 1] != '\n')
      return invalid_archive("a pax header is damaged");
    PREDA_CHECK(read_pax_record(type, text.substr(digits.size() + 1, length - digits.size() - 2)));
    text.remove_prefix(length);
  }
  return {};
}

S3Result<void> TarDecoder::read_pax_record(char type, std::string_view record) {
  const std::size_t equals = record.find('=');
  if (equals == std::string_view::npos) return invalid_archive("a pax header is damaged");
  const std::string_view name = record.substr(0, equals);
  const std::string_view value = record.substr(equals + 1);
  // Ignoring these would store wrong data, or lose metadata and version ids.
  if (name.starts_with("GNU.sparse.") || name.starts_with("minio.") ||
      (type == 'g' && (name == "path" || name == "size")))
    return unsupported_archive("it uses the pax record " + printable_member(name) +
                               "; upload the files separately");
  if (name == "path") next_path_ = value;
  if (name == "size") {
    next_size_bytes_ = parse_decimal(value);
    if (!next_size_bytes_) return invalid_archive("a pax header is damaged");
  }
  return {};
}

}  // namespace predastore::s3
