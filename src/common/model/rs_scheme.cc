#include "model/rs_scheme.h"

#include "base/parse.h"
#include "model/limits.h"

namespace predastore {

bool is_offered(RsConfig rs) {
  if (rs.parity_shards == 0) return rs.data_shards == 1;
  return rs.data_shards >= 1 && rs.data_shards <= kDataShardsMax &&
         rs.parity_shards <= kParityShardsMax;
}

RsConfig automatic_rs(std::size_t node_count) {
  if (node_count >= 3) return {2, 1};
  return {1, static_cast<std::uint8_t>(node_count == 2 ? 1 : 0)};
}

std::string to_text(RsConfig rs) {
  return std::to_string(rs.data_shards) + "+" + std::to_string(rs.parity_shards);
}

Result<RsConfig> parse_rs(std::string_view text) {
  std::string_view rest = text;
  const unsigned data = parse_integer<unsigned>(take_until(rest, '+')).value_or(0);
  const unsigned parity = parse_integer<unsigned>(rest).value_or(kParityShardsMax + 1);
  const bool is_known = data >= 1 && data <= kDataShardsMax && parity <= kParityShardsMax;
  const RsConfig rs{static_cast<std::uint8_t>(data), static_cast<std::uint8_t>(parity)};
  if (is_known && is_offered(rs)) return rs;
  if (is_known) return make_error(ErrorCode::InvalidArgument, kWhyNoParity);
  return make_error(
      ErrorCode::InvalidArgument,
      "\"" + std::string{text} +
          "\" is not a valid Reed-Solomon scheme; use DATA+PARITY, such as 2+1 (1 to " +
          std::to_string(kDataShardsMax) + " data and 1 to " + std::to_string(kParityShardsMax) +
          " parity shards, or 1+0)");
}

}  // namespace predastore
