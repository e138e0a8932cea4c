#include "shard/drives/drive_identity.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <set>

#include "base/codec.h"
#include "base/text.h"
#include "digest/crc.h"

namespace predastore::shard {
namespace {

constexpr std::string_view kIdentityTitle = "predastore drive 1";
constexpr std::string_view kListTitle = "predastore drives 1";
constexpr std::string_view kCopiedListTitle = "predastore drives 2";
constexpr std::string_view kMapTitle = "predastore drive map 1";
// Only for files that name a pool. Older releases would mix the pools, and reject these versions.
constexpr std::string_view kPooledIdentityTitle = "predastore drive 2";
constexpr std::string_view kPooledListTitle = "predastore drives 3";
constexpr std::string_view kPooledMapTitle = "predastore drive map 2";
constexpr std::string_view kCrcWord = "crc32";
constexpr std::size_t kPlaceMaxBytes = 4096;

std::string with_crc(std::string text) {
  const std::uint32_t crc = digest::crc32(as_bytes(text));
  return text + fmt::format("{} {:08x}\n", kCrcWord, crc);
}

// The lines between the title and the checksum, which is right.
Result<std::vector<std::string_view>> lines_of(std::string_view text, std::string_view title) {
  const std::string_view kind = title.substr(0, title.rfind(' ') + 1);
  const std::string_view first = text.substr(0, text.find('\n'));
  if (first != title && first.starts_with(kind))
    return make_error(ErrorCode::Unsupported,
                      fmt::format("unsupported format version \"{}\"", first));
  const std::size_t crc_at = text.rfind(std::string{"\n"} + std::string{kCrcWord} + " ");
  if (first != title || crc_at == std::string_view::npos || text.back() != '\n')
    return make_error(ErrorCode::Corruption, "the file is truncated or has the wrong format");
  if (with_crc(std::string{text.substr(0, crc_at + 1)}) != text)
    return make_error(ErrorCode::Corruption, "checksum mismatch");
  std::vector<std::string_view> lines;
  std::string_view rest = text.substr(0, crc_at + 1);
  rest.remove_prefix(first.size() + 1);
  while (!rest.empty()) {
    const std::size_t end = rest.find('\n');
    lines.push_back(rest.substr(0, end));
    rest.remove_prefix(end + 1);
  }
  return lines;
}

struct Line {
  std::string_view word;
  std::string_view value;
};
Line split(std::string_view line) {
  const std::size_t space = line.find(' ');
  if (space == std::string_view::npos) return {line, {}};
  return {line.substr(0, space), line.substr(space + 1)};
}

template <class Id>
std::optional<Id> parse_id(std::string_view text) {
  const auto raw = from_hex(text);
  if (!raw || raw->size() != sizeof(Id)) return std::nullopt;
  return Id::from(as_bytes(*raw));
}

std::optional<std::uint64_t> parse_hex64(std::string_view text) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, 16);
  if (error != std::errc{} || end != text.data() + text.size() || text.size() != 16)
    return std::nullopt;
  return value;
}

std::optional<NodeId> parse_node(std::string_view text) {
  const auto value = parse_hex64(text);
  if (!value) return std::nullopt;
  return NodeId{*value};
}

// Places come from the configuration; one with a line break would be two lines here.
bool is_place(std::string_view place) {
  return !place.empty() && place.size() <= kPlaceMaxBytes &&
         place.find('\n') == std::string_view::npos;
}

// "<id> <place>"
std::optional<KnownDrive> parse_known(std::string_view value) {
  const Line line = split(value);
  const auto id = parse_id<DriveId>(line.word);
  if (!id || !is_place(line.value)) return std::nullopt;
  return KnownDrive{*id, std::string{line.value}};
}

std::optional<Pool> parse_label(std::string_view name) {
  const Result<Pool> pool = Pool::parse(name);
  if (!pool || pool->is_default()) return std::nullopt;
  return *pool;
}

// "<id> <pool>"
bool add_label(std::map<DriveId, Pool>& pools, std::string_view value) {
  const Line line = split(value);
  const auto id = parse_id<DriveId>(line.word);
  const auto pool = parse_label(line.value);
  return id && pool && pools.emplace(*id, *pool).second;
}

std::string label_lines(const std::map<DriveId, Pool>& pools) {
  std::string text;
  for (const auto& [id, pool] : pools)
    text += fmt::format("pool {} {}\n", to_hex(id.span()), pool.name());
  return text;
}

template <class Target, class Source>
bool take(Target& target, const std::optional<Source>& source) {
  if (source) target = *source;
  return source.has_value();
}

Error not_understood(std::string_view line) {
  return make_error(ErrorCode::Corruption, fmt::format("invalid line \"{}\"", line));
}

}  // namespace

ShortDriveId short_id(const DriveId& drive) {
  Decoder decoder{drive.span()};
  return ShortDriveId{decoder.be<std::uint64_t>()};
}

std::string encode_drive_identity(const DriveIdentity& identity) {
  const bool is_pooled = !identity.pool.is_default();
  return with_crc(fmt::format("{}\ncluster {}\nnode {:016x}\ndrive {}\nplace {}\n{}",
                              is_pooled ? kPooledIdentityTitle : kIdentityTitle,
                              to_hex(identity.cluster.span()), identity.node.value(),
                              to_hex(identity.drive.span()), identity.place,
                              is_pooled ? "pool " + identity.pool.name() + "\n" : ""));
}

Result<DriveIdentity> decode_drive_identity(std::string_view text) {
  DriveIdentity identity;
  if (text.size() == 33 && text.back() == '\n') {
    if (!take(identity.drive, parse_id<DriveId>(text.substr(0, 32)))) return not_understood(text);
    return identity;
  }
  const bool is_pooled = text.starts_with(kPooledIdentityTitle);
  PREDA_TRY(const auto lines, lines_of(text, is_pooled ? kPooledIdentityTitle : kIdentityTitle));
  std::set<std::string_view> seen;
  for (const std::string_view line : lines) {
    const auto [word, value] = split(line);
    bool is_good = seen.insert(word).second;
    if (word == "cluster") {
      is_good = is_good && take(identity.cluster, parse_id<ClusterId>(value));
    } else if (word == "node") {
      is_good = is_good && take(identity.node, parse_node(value));
    } else if (word == "drive") {
      is_good = is_good && take(identity.drive, parse_id<DriveId>(value));
    } else if (word == "place") {
      is_good = is_good && is_place(value);
      identity.place = value;
    } else if (word == "pool" && is_pooled) {
      is_good = is_good && take(identity.pool, parse_label(value));
    } else {
      is_good = false;
    }
    if (!is_good) return not_understood(line);
  }
  if (seen.size() != (is_pooled ? 5U : 4U))
    return make_error(ErrorCode::Corruption, "a line is missing");
  return identity;
}

std::string encode_drive_list(const DriveList& list) {
  std::map<DriveId, Pool> pools;
  for (const KnownDrive& drive : list.drives) {
    if (!drive.pool.is_default()) pools[drive.id] = drive.pool;
  }
  std::string_view title = list.has_copies ? kCopiedListTitle : kListTitle;
  if (!pools.empty()) title = kPooledListTitle;
  std::string text = fmt::format("{}\ncluster {}\nnode {:016x}\n", title,
                                 to_hex(list.cluster.span()), list.node.value());
  for (const KnownDrive& drive : list.drives)
    text += fmt::format("{} {} {}\n", drive.is_unreconciled ? "new" : "drive",
                        to_hex(drive.id.span()), drive.place);
  for (const KnownDrive& drive : list.lost)
    text += fmt::format("lost {} {}\n", to_hex(drive.id.span()), drive.place);
  if (!pools.empty() && list.has_copies) text += "copies\n";
  return with_crc(text + label_lines(pools));
}

Result<DriveList> decode_drive_list(std::string_view text) {
  DriveList list;
  list.has_copies = text.starts_with(kCopiedListTitle);
  const bool is_pooled = text.starts_with(kPooledListTitle);
  const std::string_view title = list.has_copies ? kCopiedListTitle : kListTitle;
  PREDA_TRY(const auto lines, lines_of(text, is_pooled ? kPooledListTitle : title));
  std::map<DriveId, Pool> pools;
  bool has_cluster = false;
  bool has_node = false;
  for (const std::string_view line : lines) {
    const auto [word, value] = split(line);
    bool is_good = false;
    if (word == "cluster") {
      is_good = !has_cluster && take(list.cluster, parse_id<ClusterId>(value));
      has_cluster = true;
    } else if (word == "node") {
      is_good = !has_node && take(list.node, parse_node(value));
      has_node = true;
    } else if (word == "pool") {
      is_good = is_pooled && add_label(pools, value);
    } else if (line == "copies") {
      is_good = is_pooled && !list.has_copies;
      list.has_copies = true;
    } else if (auto known = parse_known(value);
               known && (word == "drive" || word == "new" || word == "lost")) {
      is_good = true;
      known->is_unreconciled = word == "new";
      (word == "lost" ? list.lost : list.drives).push_back(std::move(*known));
    }
    if (!is_good) return not_understood(line);
  }
  if (!has_cluster || !has_node) return make_error(ErrorCode::Corruption, "a line is missing");
  for (KnownDrive& drive : list.drives) drive.pool = pools[drive.id];
  return list;
}

std::string encode_drive_map(const DriveMap& map) {
  std::string text =
      fmt::format("{}\ncluster {}\nnode {:016x}\ngeneration {:016x}\nfiles {:016x}\n",
                  map.pools.empty() ? kMapTitle : kPooledMapTitle, to_hex(map.cluster.span()),
                  map.node.value(), map.generation, map.files_checksum);
  for (const auto& [directory, id] : map.drives)
    text += fmt::format("drive {} {}\n", to_hex(id.span()), directory);
  for (const std::string& point : map.mount_points) text += fmt::format("mount {}\n", point);
  return with_crc(text + label_lines(map.pools));
}

Result<DriveMap> decode_drive_map(std::string_view text) {
  const bool is_pooled = text.starts_with(kPooledMapTitle);
  PREDA_TRY(const auto lines, lines_of(text, is_pooled ? kPooledMapTitle : kMapTitle));
  DriveMap map;
  std::set<std::string_view> seen;
  for (const std::string_view line : lines) {
    const auto [word, value] = split(line);
    bool is_good = false;
    if (word == "drive") {
      const auto known = parse_known(value);
      is_good = known && map.drives.emplace(known->place, known->id).second;
    } else if (word == "pool") {
      is_good = is_pooled && add_label(map.pools, value);
    } else if (word == "mount") {
      is_good = is_place(value) && map.mount_points.emplace(value).second;
    } else if (seen.insert(word).second) {
      is_good = (word == "cluster" && take(map.cluster, parse_id<ClusterId>(value))) ||
                (word == "node" && take(map.node, parse_node(value))) ||
                (word == "generation" && take(map.generation, parse_hex64(value))) ||
                (word == "files" && take(map.files_checksum, parse_hex64(value)));
    }
    if (!is_good) return not_understood(line);
  }
  if (seen.size() != 4) return make_error(ErrorCode::Corruption, "a line is missing");
  return map;
}

}  // namespace predastore::shard
