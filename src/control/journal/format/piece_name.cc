#include "journal/format/piece_name.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "erasure/codec.h"

namespace predastore::journal {
namespace {

constexpr std::string_view kNamePrefix = "psj";
constexpr std::uint32_t kNameVersion = 1;

// Consumes a number and the separator after it. A malformed number is 0.
template <class T>
T take_number(std::string_view& text) {
  T value = 0;
  const char* end = std::from_chars(text.data(), text.data() + text.size(), value).ptr;
  text.remove_prefix(std::min(text.size(), static_cast<std::size_t>(end - text.data()) + 1));
  return value;
}

bool is_valid(const FragmentName& name) {
  const PieceName& piece = name.piece;
  const bool is_segment =
      piece.kind == PieceKind::segment && piece.first > 0 && piece.first <= piece.last;
  return (is_segment || piece.is_checkpoint() || piece.kind == PieceKind::overrun) &&
         erasure::is_supported(piece.rs) && name.role.value() < piece.rs.width() &&
         piece.size_bytes <= kPieceMaxBytes;
}

}  // namespace

std::string file_name_of(const FragmentName& fragment) {
  const PieceName& piece = fragment.piece;
  return fmt::format("{}{}-{}-{}-{}-{}-{}-{}-{}-{}-{}-{}-{}+{}.{}", kNamePrefix, kNameVersion,
                     static_cast<char>(piece.kind), piece.history.value(), piece.first, piece.last,
                     piece.run, piece.attempt, piece.link, piece.time_ms, piece.key_version,
                     piece.size_bytes, piece.rs.data_shards, piece.rs.parity_shards,
                     fragment.role.value());
}

Result<FragmentName> parse_file_name(std::string_view text) {
  const auto invalid = [] {
    return make_error(ErrorCode::InvalidArgument, "invalid name of a journal file");
  };
  if (!text.starts_with(kNamePrefix)) return invalid();
  std::string_view rest = text.substr(kNamePrefix.size());
  if (const auto version = take_number<std::uint32_t>(rest); version > kNameVersion)
    return make_error(
        ErrorCode::Unsupported,
        fmt::format("unsupported journal version {}: install a later build", version));
  if (rest.size() < 2) return invalid();
  FragmentName name;
  PieceName& piece = name.piece;
  piece.kind = static_cast<PieceKind>(rest.front());
  rest.remove_prefix(2);
  piece.history = HistoryId{take_number<std::uint64_t>(rest)};
  piece.first = take_number<std::uint64_t>(rest);
  piece.last = take_number<std::uint64_t>(rest);
  piece.run = take_number<std::uint32_t>(rest);
  piece.attempt = take_number<std::uint32_t>(rest);
  piece.link = take_number<std::uint32_t>(rest);
  piece.time_ms = take_number<std::uint64_t>(rest);
  piece.key_version = take_number<std::uint32_t>(rest);
  piece.size_bytes = take_number<std::uint32_t>(rest);
  piece.rs.data_shards = take_number<std::uint8_t>(rest);
  piece.rs.parity_shards = take_number<std::uint8_t>(rest);
  name.role = ShardRole{take_number<std::uint8_t>(rest)};
  if (!is_valid(name) || file_name_of(name) != text) return invalid();
  return name;
}

}  // namespace predastore::journal
