#include "base/text.h"

#include <array>
#include <charconv>
#include <numeric>
#include <vector>

#include "base/parse.h"

namespace predastore {
namespace {

constexpr std::string_view kBase64 =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

int hex_value(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

}  // namespace

std::string to_hex(ByteSpan bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text(bytes.size() * 2, '0');
  char* out = text.data();
  for (std::byte b : bytes) {
    *out++ = kDigits[static_cast<unsigned>(b) >> 4];
    *out++ = kDigits[static_cast<unsigned>(b) & 15];
  }
  return text;
}

std::optional<std::string> from_hex(std::string_view text) {
  if (text.size() % 2 != 0) return std::nullopt;
  std::string bytes(text.size() / 2, '\0');
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    const int high = hex_value(text[2 * i]);
    const int low = hex_value(text[2 * i + 1]);
    if (high < 0 || low < 0) return std::nullopt;
    bytes[i] = static_cast<char>(high * 16 + low);
  }
  return bytes;
}

std::string to_base64(ByteSpan bytes) {
  std::string text;
  text.reserve((bytes.size() + 2) / 3 * 4);
  for (std::size_t i = 0; i < bytes.size(); i += 3) {
    const std::size_t count = bytes.size() - i < 3 ? bytes.size() - i : 3;
    unsigned group = 0;
    for (std::size_t j = 0; j < 3; ++j)
      group = group << 8 | (j < count ? static_cast<unsigned>(bytes[i + j]) : 0U);
    for (std::size_t j = 0; j < 4; ++j)
      text.push_back(j <= count ? kBase64[group >> (18 - 6 * j) & 63] : '=');
  }
  return text;
}

std::optional<std::string> from_base64(std::string_view text) {
  if (text.size() % 4 != 0) return std::nullopt;
  std::string bytes;
  bytes.reserve(text.size() / 4 * 3);
  for (std::size_t i = 0; i < text.size(); i += 4) {
    unsigned group = 0;
    std::size_t padding = 0;
    for (std::size_t j = 0; j < 4; ++j) {
      const char c = text[i + j];
      if (c == '=' && i + 4 == text.size() && j >= 2) {
        ++padding;
        group <<= 6;
        continue;
      }
      const std::size_t value = kBase64.find(c);
      if (value == std::string_view::npos || padding != 0) return std::nullopt;
      group = group << 6 | static_cast<unsigned>(value);
    }
    if (padding > 0 && (group & ((1U << (8 * padding)) - 1)) != 0) return std::nullopt;
    for (std::size_t j = 0; j < 3 - padding; ++j)
      bytes.push_back(static_cast<char>(group >> (16 - 8 * j) & 255));
  }
  return bytes;
}

std::string_view trim_blanks(std::string_view text) { return strip(text, " \t"); }

std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (const char letter : a) {
    std::size_t diagonal = row[0]++;
    for (std::size_t i = 1; i < row.size(); ++i) {
      const std::size_t replaced = diagonal + (letter == b[i - 1] ? 0 : 1);
      diagonal = row[i];
      row[i] = std::min({replaced, row[i] + 1, row[i - 1] + 1});
    }
  }
  return row.back();
}

std::optional<std::uint64_t> parse_size(std::string_view text) {
  std::uint64_t whole = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), whole);
  if (error != std::errc{}) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  std::string_view decimals;
  if (text.starts_with('.')) {
    decimals = text.substr(1, text.find_first_not_of("0123456789", 1) - 1);
    if (decimals.empty()) return std::nullopt;
    text.remove_prefix(1 + decimals.size());
  }
  if (text.empty() || text == "B") return decimals.empty() ? std::optional{whole} : std::nullopt;
  if (text.size() > 1 && text.front() == ' ') text.remove_prefix(1);
  // Lower case needs its "b", because "5m" is a duration. "Gb" would be a gigabit.
  const bool is_lower = text == "kB" || text.ends_with('b');
  const std::size_t power = std::string_view{is_lower ? "kmgtp" : "KMGTP"}.find(text.front());
  const std::string_view suffix = text.substr(1);
  const bool is_binary = suffix.empty() || suffix == "i" || suffix == "iB" || suffix == "ib";
  const bool is_decimal = suffix == "B" || suffix == "b";
  if (power == std::string_view::npos || !(is_binary || is_decimal)) return std::nullopt;
  std::uint64_t unit = 1;
  for (std::size_t i = 0; i <= power; ++i) unit *= is_binary ? 1024U : 1000U;
  std::uint64_t fraction = 0;  // rounded down to bytes
  for (std::size_t i = decimals.size(); i-- > 0;)
    fraction = (static_cast<std::uint64_t>(decimals[i] - '0') * unit + fraction) / 10;
  if (whole > (UINT64_MAX - fraction) / unit) return std::nullopt;
  return whole * unit + fraction;
}

}  // namespace predastore
