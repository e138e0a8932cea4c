#include "console/zip_writer.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "digest/crc.h"

namespace predastore::console {
namespace {

constexpr std::uint32_t kLocalHeader = 0x04034b50;
constexpr std::uint32_t kDataDescriptor = 0x08074b50;
constexpr std::uint32_t kDirectoryHeader = 0x02014b50;
constexpr std::uint32_t kZip64End = 0x06064b50;
constexpr std::uint32_t kZip64Locator = 0x07064b50;
constexpr std::uint32_t kDirectoryEnd = 0x06054b50;

constexpr std::uint16_t kVersionPlain = 20;
constexpr std::uint16_t kVersionZip64 = 45;
constexpr std::uint16_t kMadeOnUnix = 0x0300 | kVersionZip64;
constexpr std::uint16_t kFlags = 0x0808;  // UTF-8 names; a data descriptor has the checksum
constexpr std::uint16_t kStored = 0;
constexpr std::uint16_t kZip64Field = 0x0001;
constexpr std::uint16_t kUnixTimeField = 0x5455;
constexpr std::uint32_t kFileAttributes = 0100644U << 16;
constexpr std::uint32_t kDirectoryAttributes = 040755U << 16 | 0x10;
constexpr std::uint32_t kSeeZip64 = 0xffffffff;

std::uint32_t clamp32(std::uint64_t value) {
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(value, kSeeZip64));
}

std::uint16_t clamp16(std::uint64_t value) {
  return static_cast<std::uint16_t>(std::min<std::uint64_t>(value, 0xffff));
}

// In UTC, from 1980 to 2107.
std::uint32_t dos_time(std::int64_t since_1970_s) {
  const std::chrono::sys_seconds time{
      std::chrono::seconds{std::clamp<std::int64_t>(since_1970_s, 315'532'800, 4'354'819'199)}};
  const auto day = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date{day};
  const auto second = static_cast<std::uint32_t>((time - day).count());
  return static_cast<std::uint32_t>(static_cast<int>(date.year()) - 1980) << 25 |
         static_cast<unsigned>(date.month()) << 21 | static_cast<unsigned>(date.day()) << 16 |
         second / 3600 << 11 | second / 60 % 60 << 5 | second % 60 / 2;
}

// The DOS time has no zone, so programs prefer this field.
Encoder unix_time_field(std::int64_t since_1970_s) {
  Encoder field;
  field.le(kUnixTimeField).le<std::uint16_t>(5).le<std::uint8_t>(1);
  field.le(clamp32(static_cast<std::uint64_t>(since_1970_s)));
  return field;
}

}  // namespace

std::string ZipWriter::begin_entry(std::string name, std::uint64_t size_bytes,
                                   std::int64_t modified_s) {
  entry_ = {std::move(name), size_bytes, modified_s, offset_};
  const bool is_large = size_bytes >= kSeeZip64;
  Encoder extra = unix_time_field(modified_s);
  if (is_large) extra.le(kZip64Field).le<std::uint16_t>(16).le(size_bytes).le(size_bytes);
  Encoder header;
  header.le(kLocalHeader).le(is_large ? kVersionZip64 : kVersionPlain).le(kFlags).le(kStored);
  header.le(dos_time(modified_s))
      .le<std::uint32_t>(0)
      .le(clamp32(size_bytes))
      .le(clamp32(size_bytes));
  header.le(clamp16(entry_.name.size())).le(clamp16(extra.size()));
  header.raw(as_bytes(entry_.name)).raw(as_bytes(extra.str()));
  offset_ += header.size() + size_bytes;
  return std::move(header).take();
}

void ZipWriter::add_data(ByteSpan bytes) {
  entry_.crc = digest::crc32(bytes, entry_.crc);
  entry_.added_bytes += bytes.size();
}

std::string ZipWriter::end_entry() {
  const std::uint64_t size_bytes = entry_.size_bytes;
  PREDA_ASSERT(entry_.added_bytes == size_bytes);
  Encoder descriptor;
  descriptor.le(kDataDescriptor).le(entry_.crc);
  if (size_bytes >= kSeeZip64)
    descriptor.le(size_bytes).le(size_bytes);
  else
    descriptor.le(clamp32(size_bytes)).le(clamp32(size_bytes));
  offset_ += descriptor.size();
  add_to_directory();
  return std::move(descriptor).take();
}

void ZipWriter::add_to_directory() {
  Encoder large;
  if (entry_.size_bytes >= kSeeZip64) large.le(entry_.size_bytes).le(entry_.size_bytes);
  if (entry_.offset >= kSeeZip64) large.le(entry_.offset);
  Encoder extra = unix_time_field(entry_.modified_s);
  if (large.size() > 0) extra.le(kZip64Field).le(clamp16(large.size())).raw(as_bytes(large.str()));
  Encoder& out = directory_;
  out.le(kDirectoryHeader).le(kMadeOnUnix).le(large.size() > 0 ? kVersionZip64 : kVersionPlain);
  out.le(kFlags).le(kStored).le(dos_time(entry_.modified_s)).le(entry_.crc);
  out.le(clamp32(entry_.size_bytes)).le(clamp32(entry_.size_bytes));
  out.le(clamp16(entry_.name.size())).le(clamp16(extra.size()));
  out.le<std::uint16_t>(0).le<std::uint16_t>(0).le<std::uint16_t>(0);  // comment, disk, flags
  out.le(entry_.name.ends_with('/') ? kDirectoryAttributes : kFileAttributes);
  out.le(clamp32(entry_.offset)).raw(as_bytes(entry_.name)).raw(as_bytes(extra.str()));
  ++entry_count_;
}

std::string ZipWriter::finish() && {
  Encoder& out = directory_;
  const std::uint64_t size_bytes = out.size();
  if (entry_count_ >= 0xffff || offset_ + size_bytes >= kSeeZip64) {
    out.le(kZip64End).le<std::uint64_t>(44).le(kMadeOnUnix).le(kVersionZip64);
    out.le<std::uint64_t>(0).le(entry_count_).le(entry_count_).le(size_bytes).le(offset_);
    out.le(kZip64Locator).le<std::uint32_t>(0).le(offset_ + size_bytes).le<std::uint32_t>(1);
  }
  out.le(kDirectoryEnd).le<std::uint32_t>(0).le(clamp16(entry_count_)).le(clamp16(entry_count_));
  out.le(clamp32(size_bytes)).le(clamp32(offset_)).le<std::uint16_t>(0);
  return std::move(out).take();
}

std::string safe_entry_name(std::string_view key) {
  std::string name;
  for (bool is_last = false; !is_last;) {
    const std::size_t end = key.find('/');
    is_last = end == std::string_view::npos;
    std::string segment{key.substr(0, end)};
    if (!is_last) key.remove_prefix(end + 1);
    if (is_last && segment.empty() && !name.empty()) break;  // a directory
    // Windows reads a backslash as a separator, and a colon as a drive or a stream.
    std::ranges::replace_if(
        segment, [](unsigned char c) { return c < ' ' || c == '\\' || c == ':'; }, '_');
    // It also ignores trailing dots and spaces.
    if (segment.find_first_not_of(". ") == std::string::npos) name += '_';
    name += segment;
    if (!is_last) name += '/';
  }
  return name;
}

std::vector<std::string> unique_entry_names(const std::vector<std::string_view>& keys) {
  std::vector<std::string> names;
  std::map<std::string, std::size_t> owners;  // the index of the key that keeps each name
  for (const std::string_view key : keys) {
    std::string name = safe_entry_name(key);
    if (name.ends_with('/')) name += '_';
    const auto owner = owners.emplace(name, names.size()).first;
    if (name == key) owner->second = names.size();
    names.push_back(std::move(name));
  }
  const auto is_directory = [&owners](const std::string& name) {
    const auto next = owners.lower_bound(name + '/');
    return next != owners.end() && next->first.starts_with(name + '/');
  };
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const std::string wanted = names[i];
    if (owners.at(wanted) == i && !is_directory(wanted)) continue;
    const std::size_t dot = wanted.rfind('.');
    const bool has_extension = dot != std::string::npos && dot > wanted.rfind('/') + 1;
    const std::size_t end = has_extension ? dot : wanted.size();
    do {
      names[i] = wanted.substr(0, end);
      names[i].append(1, '~').append(std::to_string(++number)).append(wanted, end);
    } while (is_directory(names[i]) || !owners.emplace(names[i], i).second);
  }
  return names;
}

}  // namespace predastore::console
