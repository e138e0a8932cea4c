#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.h"
#include "crypto/secret.h"

// AES-256 key wrap (RFC 3394) for 256-bit keys. All keys are raw bytes. Any thread.
namespace predastore::crypto {

inline constexpr std::size_t kKeyBytes = 32;
inline constexpr std::size_t kWrappedKeyBytes = kKeyBytes + 8;

// From the system's cryptographic generator.
Result<Secret> random_key();

// InvalidArgument unless both keys have kKeyBytes.
Result<std::string> wrap_key(const Secret& wrapping_key, const Secret& key);
// Corruption if another key wrapped it, or if `wrapped` was modified.
Result<Secret> unwrap_key(const Secret& wrapping_key, std::string_view wrapped);

}  // namespace predastore::crypto
