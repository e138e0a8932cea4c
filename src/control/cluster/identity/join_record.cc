#include "cluster/identity/join_record.h"

#include <fmt/format.h>

#include <vector>

#include "base/parse.h"

namespace predastore::cluster {
namespace {

constexpr std::size_t kTokenDigits = 16;
constexpr std::size_t kMachineDigits = 32;
constexpr std::string_view kNobody = "-";

std::vector<std::string_view> words_of(std::string_view text) {
  std::vector<std::string_view> words;
  for (;;) {
    const std::size_t space = text.find(' ');
    words.push_back(text.substr(0, space));
    if (space == std::string_view::npos) return words;
    text.remove_prefix(space + 1);
  }
}

}  // namespace

std::string JoinRecord::encode() const {
  return fmt::format("{} {} {}", token, expires_ms,
                     machine.empty() ? kNobody : std::string_view{machine});
}

std::optional<JoinRecord> JoinRecord::decode(std::string_view text) {
  const auto words = words_of(text);
  JoinRecord record;
  const bool is_good = words.size() == 3 && is_lower_hex(words[0], kTokenDigits) &&
                       (words[2] == kNobody || is_lower_hex(words[2], kMachineDigits));
  const auto expires_ms =
      is_good ? parse_integer<decltype(record.expires_ms)>(words[1]) : std::nullopt;
  if (!expires_ms) return std::nullopt;
  record.expires_ms = *expires_ms;
  record.token = words[0];
  if (words[2] != kNobody) record.machine = words[2];
  return record;
}

Result<JoinRecord> claim_join(const std::optional<JoinRecord>& stored, const JoinClaim& claim,
                              std::int64_t now_ms) {
  if (!is_lower_hex(claim.token, kTokenDigits) || !is_lower_hex(claim.machine, kMachineDigits))
    return make_error(ErrorCode::InvalidArgument,
                      "\"token\" and \"machine\" must be 16 and 32 hexadecimal digits");
  if (!stored) return make_error(ErrorCode::NotFound, "no join token was issued for this node");
  JoinRecord record = *stored;
  if (record.token != claim.token)
    return make_error(ErrorCode::Conflict, "a different join token was issued for this node");
  if (!record.machine.empty() && record.machine != claim.machine)
    return make_error(ErrorCode::Conflict,
                      "the token was used already, by another machine or for another directory");
  if (!record.machine.empty()) return record;
  if (now_ms >= record.expires_ms) return make_error(ErrorCode::Conflict, "the token has expired");
  record.expires_ms = now_ms;  // the time of the join, which orders the first nodes
  record.machine = claim.machine;
  return record;
}

Result<JoinRecord> issued_token(std::string token, std::int64_t expires_ms, std::int64_t now_ms) {
  if (!is_lower_hex(token, kTokenDigits))
    return make_error(ErrorCode::InvalidArgument, "\"token\" must be 16 hexadecimal digits");
  if (expires_ms <= now_ms)
    return make_error(ErrorCode::InvalidArgument, "the token's expiry time must be in the future");
  return JoinRecord{std::move(token), expires_ms, {}};
}

}  // namespace predastore::cluster
