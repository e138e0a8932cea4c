#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "model/ids.h"

namespace predastore::events {

// A reader's position in a change feed. It grants no access.
struct FeedToken {
  std::uint32_t bucket_hash = 0;
  std::uint64_t incarnation_hash = 0;  // clients must not depend on a cluster-wide number
  std::uint64_t era = 0;
  std::uint64_t sequence = 0;  // of the next change
  std::uint64_t history = 0;   // the feed's digest at `sequence`; 0: unknown

  // Without a position.
  static FeedToken of_bucket(std::string_view name, Incarnation incarnation);
  bool operator==(const FeedToken&) const = default;
};

// In hexadecimal: format:1 bucket_hash:4 incarnation_hash:8 era:8 sequence:8 history:8 crc32:4
// Without a history, the format is 1 instead of 2, and omits that field.
std::string encode_token(const FeedToken& token);
std::optional<FeedToken> decode_token(std::string_view text);

}  // namespace predastore::events
