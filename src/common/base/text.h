#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/buffer.h"

namespace predastore {

std::string to_hex(ByteSpan bytes);                          // lower case
std::optional<std::string> from_hex(std::string_view text);  // either case; raw bytes
std::string to_base64(ByteSpan bytes);                       // RFC 4648 with padding
std::optional<std::string> from_base64(
    std::string_view text);  // strict: padding required, nothing else accepted

// Removes leading and trailing spaces and tabs.
std::string_view trim_blanks(std::string_view text);

std::size_t edit_distance(std::string_view a, std::string_view b);  // Levenshtein

// A whole number of bytes, with one of the units B, KiB, MiB, GiB, TiB and PiB or none: "512MiB".
std::optional<std::uint64_t> parse_size(std::string_view text);

}  // namespace predastore
