#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// A position orders the versions of one key: 6 bytes of time in milliseconds, then 10 bytes that
// make it unique. Positions compare bytewise. A local version's id is its position in hexadecimal.
namespace predastore::meta::position {

inline constexpr std::size_t kBytes = 16;

// `unique` is cut or padded with zeros.
std::string make(std::int64_t time_ms, std::string_view unique = {});
std::int64_t time_ms_of(std::string_view position);

std::string to_id(std::string_view position);
std::optional<std::string> from_id(std::string_view version_id);

}  // namespace predastore::meta::position
