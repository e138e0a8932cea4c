#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.h"

namespace predastore::crypto {

inline constexpr std::size_t kSealKeyBytes = 32;

// AES-256-GCM: what is sealed can be read, and was not changed, only for who has the key. A key is
// random and seals once or a few times. Raw bytes on both sides: 12 of nonce, the text, 16 of tag.
Result<std::string> seal(std::string_view key, std::string_view text);
// Corruption: another key, or other bytes.
Result<std::string> unseal(std::string_view key, std::string_view sealed);

}  // namespace predastore::crypto
