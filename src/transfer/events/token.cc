#include "events/token.h"

#include "base/codec.h"
#include "base/text.h"
#include "digest/crc.h"
#include "digest/hash.h"

namespace predastore::events {
namespace {

constexpr std::uint8_t kFeedTokenFormat = 1;
constexpr std::size_t kFeedTokenDigits = 66;
constexpr std::uint8_t kHistoryTokenFormat = 2;
constexpr std::size_t kHistoryTokenDigits = 82;

}  // namespace

FeedToken FeedToken::of_bucket(std::string_view name, Incarnation incarnation) {
  Encoder identity;
  identity.string(name).le(incarnation.value());
  const auto hash = digest::sha256(identity.str());
  return {digest::crc32(as_bytes(name)), Decoder{as_bytes(hash)}.le<std::uint64_t>()};
}

std::string encode_token(const FeedToken& token) {
  Encoder out;
  out.le(token.history == 0 ? kFeedTokenFormat : kHistoryTokenFormat);
  out.le(token.bucket_hash).le(token.incarnation_hash);
  out.le(token.era).le(token.sequence);
  if (token.history != 0) out.le(token.history);
  out.le(digest::crc32(as_bytes(out.str())));
  return to_hex(as_bytes(out.str()));
}

std::optional<FeedToken> decode_token(std::string_view text) {
  const bool has_history = text.size() == kHistoryTokenDigits;
  if (!has_history && text.size() != kFeedTokenDigits) return std::nullopt;
  const std::optional<std::string> raw = from_hex(text);
  if (!raw) return std::nullopt;
  Decoder in{as_bytes(*raw)};
  if (in.le<std::uint8_t>() != (has_history ? kHistoryTokenFormat : kFeedTokenFormat))
    return std::nullopt;
  FeedToken token;
  token.bucket_hash = in.le<std::uint32_t>();
  token.incarnation_hash = in.le<std::uint64_t>();
  token.era = in.le<std::uint64_t>();
  token.sequence = in.le<std::uint64_t>();
  if (has_history) token.history = in.le<std::uint64_t>();
  if (encode_token(token) != text) return std::nullopt;  // verifies the checksum
  return token;
}

}  // namespace predastore::events
