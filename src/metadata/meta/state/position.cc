#include "meta/state/position.h"

#include <algorithm>

#include "base/buffer.h"
#include "base/text.h"
#include "meta/state/keys.h"

namespace predastore::meta::position {
namespace {

constexpr std::size_t kTimeBytes = 6;
constexpr std::int64_t kTimeMaxMs = (std::int64_t{1} << (8 * kTimeBytes)) - 1;
constexpr std::string_view kIdDigits = "0123456789abcdef";

}  // namespace

std::string make(std::int64_t time_ms, std::string_view unique) {
  const auto time = static_cast<std::uint64_t>(std::clamp<std::int64_t>(time_ms, 0, kTimeMaxMs));
  std::string position = keys::be64(time).substr(sizeof time - kTimeBytes);
  position.append(unique).resize(kBytes, '\0');
  return position;
}

std::int64_t time_ms_of(std::string_view position) {
  std::int64_t time_ms = 0;
  for (const char byte : position.substr(0, kTimeBytes))
    time_ms = time_ms << 8 | static_cast<unsigned char>(byte);
  return time_ms;
}

std::string to_id(std::string_view position) { return to_hex(as_bytes(position)); }

// Only lower case, so that a version has exactly one id.
std::optional<std::string> from_id(std::string_view version_id) {
  if (version_id.size() != 2 * kBytes ||
      version_id.find_first_not_of(kIdDigits) != std::string_view::npos)
    return std::nullopt;
  std::string position(kBytes, '\0');
  for (std::size_t i = 0; i < kBytes; ++i) {
    position[i] = static_cast<char>(kIdDigits.find(version_id[2 * i]) << 4 |
                                    kIdDigits.find(version_id[2 * i + 1]));
  }
  return position;
}

}  // namespace predastore::meta::position
