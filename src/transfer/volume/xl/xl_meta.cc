#include "volume/xl/xl_meta.h"

#include <fmt/format.h>
#include <xxhash.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/text.h"
#include "volume/file_volume.h"
#include "volume/msgpack.h"

namespace predastore::volume {
namespace {

constexpr std::string_view kXlMagic{"XL2 \1\0\3\0", 8};
constexpr std::uint64_t kRecordsMaxBytes = 128U << 20;
constexpr std::uint64_t kRecordsMax = 200'000;
constexpr std::uint64_t kPeekBytes = 64;  // holds the framing between any two long values
constexpr std::uint64_t kSetDrivesMax = 32;
constexpr std::uint64_t kXlBlockMaxBytes = 16U << 20;
constexpr std::uint64_t kXlPartsMax = 10'000;
constexpr std::uint64_t kXlPartMaxBytes = std::uint64_t{5} << 40;
constexpr std::size_t kUuidBytes = 16;

Error damaged_meta() { return make_error(ErrorCode::Corruption, "xl.meta is damaged"); }
Error unknown_meta() { return make_error(ErrorCode::Unsupported, "xl.meta has an unknown format"); }

// Empty if it is not a UUID.
std::string uuid_text(std::string_view bytes) {
  if (bytes.size() != kUuidBytes) return {};
  if (bytes.find_first_not_of('\0') == std::string_view::npos) return kNullId;
  std::string text = to_hex(as_bytes(bytes));
  for (const std::size_t position : {20U, 16U, 12U, 8U}) text.insert(position, 1, '-');
  return text;
}

// Returns whether the attribute marks the version as compressed or encrypted.
bool add_to_encoding(Encoding& encoding, std::string name, std::string_view value) {
  constexpr std::string_view kPrefix = "x-minio-internal-";
  if (!name.starts_with(kPrefix)) return false;
  name.erase(0, kPrefix.size());
  const bool compresses = name == "compression";
  const bool encrypts = name.starts_with("server-side-encryption") || name == "encrypted-multipart";
  encoding.is_compressed = encoding.is_compressed || compresses;
  encoding.is_encrypted = encoding.is_encrypted || encrypts;
  if (compresses || encrypts || name == "crc" || name == "actual-size")
    encoding.attributes[name] = value;
  return compresses || encrypts;
}

void read_metadata(PackReader& reader, XlRecord& record) {
  // Each drive has its own order, and the result must not depend on it.
  std::map<std::string_view, std::string_view> sorted;
  reader.fields([&](std::string_view name) { sorted[name] = reader.bytes(); });
  for (const auto& [name, value] : sorted) {
    if (add_to_encoding(record.version.encoding, ascii_lowercase(std::string{name}), value))
      continue;
    if (name == "x-minio-internal-crc")
      set_checksum(record.version, value);
    else if (name == "x-minio-internal-free-version")
      record.is_deleted = true;
    else if (name == "x-minio-internal-purgestatus")
      record.is_deleted = record.is_deleted || !value.empty();
    else
      record.version.set_metadata(std::string{name}, std::string{value});
  }
}

std::vector<std::uint64_t> read_numbers(PackReader& reader) {
  std::vector<std::uint64_t> numbers;
  for (std::uint64_t left = reader.array_size(); left > 0 && reader.is_valid(); --left) {
    const std::uint64_t number = reader.number();
    if (numbers.size() <= kXlPartsMax) numbers.push_back(number);
  }
  return numbers;
}

// Returns whether the fields describe an object that this release can read.
bool read_object(PackReader& reader, XlRecord& record) {
  Layout& layout = record.layout;
  Encoding& encoding = record.version.encoding;
  std::uint64_t code = 0, hash = 0, size_bytes = 0;
  std::vector<std::uint64_t> numbers, sizes;
  using Field = std::pair<std::string_view, std::uint64_t*>;
  const auto scalars = std::to_array<Field>({{"EcAlgo", &code},
                                             {"CSumAlgo", &hash},
                                             {"Size", &size_bytes},
                                             {"EcM", &layout.data_shards},
                                             {"EcN", &layout.parity_shards},
                                             {"EcBSize", &layout.block_bytes},
                                             {"EcIndex", &record.shard}});
  reader.fields([&](std::string_view name) {
    if (const auto* field = std::ranges::find(scalars, name, &Field::first); field != scalars.end())
      *field->second = reader.number();
    else if (name == "DDir")
      layout.directory = uuid_text(reader.bytes());
    else if (name == "PartNums")
      numbers = read_numbers(reader);
    else if (name == "PartSizes")
      sizes = read_numbers(reader);
    else if (name == "PartASizes")
      encoding.part_bytes = read_numbers(reader);
    else if (name == "MetaSys" || name == "MetaUsr")
      read_metadata(reader, record);
    else
      reader.skip();
  });
  // Drives need not agree on what is not used.
  if (!encoding.is_compressed) encoding.part_bytes.clear();
  if (!encoding.is_compressed && !encoding.is_encrypted) encoding = {};
  record.shard -= 1;
  if (numbers.size() != sizes.size()) return false;
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    const std::uint64_t previous = i == 0 ? 0 : numbers[i - 1];
    if (numbers[i] <= previous || numbers[i] > kXlPartsMax || sizes[i] > kXlPartMaxBytes)
      return false;
    record.version.parts.push_back({static_cast<std::uint32_t>(numbers[i]), sizes[i]});
    record.version.size_bytes += sizes[i];
  }
  return code == 1 && hash == 1 && size_bytes == record.version.size_bytes &&
         layout.data_shards <= kSetDrivesMax && layout.parity_shards <= layout.data_shards &&
         record.shard < layout.data_shards + layout.parity_shards && layout.block_bytes > 0 &&
         layout.block_bytes <= kXlBlockMaxBytes;
}

Result<void> read_record(std::string_view bytes, XlRecord& record) {
  PackReader reader{bytes};
  std::uint64_t type = 0;
  bool is_readable = false;
  reader.fields([&](std::string_view name) {
    if (name == "Type")
      type = reader.number();
    else if (name == (type == 1 ? "V2Obj" : "DelObj"))
      is_readable = read_object(reader, record);
    else
      reader.skip();
  });
  if (!reader.is_valid()) return damaged_meta();
  if (type == 1 && is_readable) return {};
  Version& version = record.version;
  record.layout = {};
  if (type == 2)
    version = {.id = version.id, .modified_ns = version.modified_ns, .is_delete_marker = true};
  else if (version.obstacle.empty())
    version.obstacle = fmt::format("the version has an unknown format. {}", kUseOnlineImport);
  return {};
}

// Reads the short values between the long ones.
struct MetaCursor {
  const ExtentReader& read;
  std::uint64_t file_bytes;
  std::uint64_t offset_bytes = 0;

  Result<std::uint64_t> decode(const auto& take) {
    PREDA_TRY(const std::string bytes,
              read({offset_bytes, std::min(kPeekBytes, file_bytes - offset_bytes)}));
    PackReader reader{bytes};
    const std::uint64_t value = std::invoke(take, reader);
    if (!reader.is_valid()) return damaged_meta();
    offset_bytes += bytes.size() - reader.remaining_bytes();
    return value;
  }
  Result<Extent> pass(std::uint64_t size_bytes) {
    if (size_bytes > file_bytes - offset_bytes) return damaged_meta();
    return Extent{std::exchange(offset_bytes, offset_bytes + size_bytes), size_bytes};
  }
};

Result<void> locate_inline_shards(MetaCursor& cursor, std::vector<XlRecord>& records) {
  std::map<std::string, XlRecord*> wanted;
  for (XlRecord& record : records) wanted.emplace(record.version.id, &record);
  const auto count_of = [](PackReader& reader) {
    return reader.number() == 1 ? reader.map_size() : 0;
  };
  PREDA_TRY(std::uint64_t left, cursor.decode(count_of));
  for (std::string id; left > 0 && !wanted.empty(); --left) {
    const auto entry_of = [&id](PackReader& reader) {
      id = reader.bytes();
      return reader.bytes_size();
    };
    PREDA_TRY(const std::uint64_t size_bytes, cursor.decode(entry_of));
    PREDA_TRY(const Extent extent, cursor.pass(size_bytes));
    if (const auto found = wanted.extract(id)) found.mapped()->inline_shard = extent;
  }
  return {};
}

}  // namespace

// checksum := flags:varint value [part_count:varint part_value...]
void set_checksum(Version& version, std::string_view bytes) {
  struct Algorithm {
    unsigned flag;
    std::size_t size_bytes;
    const char* name;
  };
  constexpr unsigned kTrailer = 1, kMultipart = 64, kPartValues = 128, kCrc64 = 256, kFull = 512;
  constexpr auto kAlgorithms = std::to_array<Algorithm>({{2, 32, "sha256"},
                                                         {4, 20, "sha1"},
                                                         {8, 4, "crc32"},
                                                         {16, 4, "crc32c"},
                                                         {kCrc64, 8, "crc64nvme"}});
  if (bytes.size() < 3) return;
  const auto byte = [&bytes](std::size_t i) -> unsigned {
    return static_cast<unsigned char>(bytes[i]);
  };
  const unsigned flags = byte(0) < 128 ? byte(0) : (byte(0) - 128) | byte(1) << 7;
  bytes.remove_prefix(byte(0) < 128 ? 1 : 2);
  const unsigned algorithm = flags & ~(kTrailer | kMultipart | kPartValues | kFull);
  const auto* known = std::ranges::find(kAlgorithms, algorithm, &Algorithm::flag);
  if (known == kAlgorithms.end()) {
    version.headers[kUnknownChecksumHeader] = "unknown";  // the import reports the loss
    return;
  }
  version.headers[std::string{"x-amz-checksum-"} + known->name] =
      to_base64(as_bytes(bytes.substr(0, known->size_bytes)));
  const bool is_composite = (flags & (kMultipart | kFull | kCrc64)) == kMultipart;
  version.headers["x-amz-checksum-type"] = is_composite ? "COMPOSITE" : "FULL_OBJECT";
}

Result<std::vector<XlRecord>> parse_xl_records(std::string_view bytes, std::string_view id) {
  PackReader reader{bytes};
  const std::uint64_t header_version = reader.number();
  const std::uint64_t record_version = reader.number();
  const std::uint64_t count = reader.number();
  if (!reader.is_valid()) return damaged_meta();
  if (header_version > 3 || record_version > 3 || count > kRecordsMax) return unknown_meta();
  std::vector<XlRecord> records;
  std::set<std::string> ids;
  for (std::uint64_t i = 0; i < count; ++i) {
    PackReader header{reader.bytes()};
    const std::string_view body = reader.bytes();
    header.array_size();
    XlRecord record;
    record.version.id = uuid_text(header.bytes());
    record.version.modified_ns =
        std::max<std::int64_t>(0, static_cast<std::int64_t>(header.number()));
    if (!reader.is_valid() || !header.is_valid() || record.version.id.empty())
      return damaged_meta();
    // A drive must not vote twice.
    if ((!id.empty() && id != record.version.id) || !ids.insert(record.version.id).second) continue;
    PREDA_CHECK(read_record(body, record));
    records.push_back(std::move(record));
  }
  return records;
}

Result<std::vector<XlRecord>> parse_xl_meta(const ExtentReader& read, std::uint64_t file_bytes,
                                            std::string_view id) {
  MetaCursor cursor{read, file_bytes};
  PREDA_TRY(const Extent start, cursor.pass(kXlMagic.size()));
  PREDA_TRY(const std::string magic, read(start));
  if (magic != kXlMagic) return magic.starts_with("XL2 ") ? unknown_meta() : damaged_meta();
  PREDA_TRY(const std::uint64_t size_bytes, cursor.decode(&PackReader::bytes_size));
  PREDA_TRY(const Extent extent, cursor.pass(size_bytes));
  if (size_bytes > kRecordsMaxBytes) return unknown_meta();
  PREDA_TRY(const std::string bytes, read(extent));
  PREDA_TRY(const std::uint64_t checksum, cursor.decode(&PackReader::number));
  if (checksum != (XXH64(bytes.data(), bytes.size(), 0) & 0xFFFF'FFFFU)) return damaged_meta();
  PREDA_TRY(std::vector<XlRecord> records, parse_xl_records(bytes, id));
  (void)locate_inline_shards(cursor, records);  // damage there costs only this drive's shards
  return records;
}

}  // namespace predastore::volume
