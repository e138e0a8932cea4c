#include "s3wire/encoded_words.h"

#include <algorithm>
#include <optional>

#include "base/text.h"
#include "base/utf8.h"
#include "http/message.h"
#include "s3wire/query.h"

namespace predastore::s3 {
namespace {

constexpr std::string_view kBegin = "=?";
constexpr std::string_view kEnd = "?=";
constexpr std::string_view kQuotedHead = "=?UTF-8?Q?";
constexpr std::string_view kBase64Head = "=?UTF-8?B?";
constexpr std::size_t kWordMax = 75;  // RFC 2047
constexpr std::size_t kPayloadMax = kWordMax - kQuotedHead.size() - kEnd.size();
constexpr std::size_t kBase64BytesMax = kPayloadMax / 4 * 3;

bool is_plain(char c) { return c >= ' ' && c < '\x7f'; }

std::optional<std::string> decode_quoted(std::string_view payload) {
  // As a path with '=' for '%' and '_' for a space; a '%' of its own stands for itself.
  std::string escaped;
  for (const char c : payload) {
    if (c == '=')
      escaped += '%';
    else if (c == '%')
      escaped += "%25";
    else
      escaped += c == '_' ? ' ' : c;
  }
  return decode_path(escaped);
}

std::optional<std::string> to_utf8(std::string_view charset, std::string bytes) {
  // A language may follow the name (RFC 2231).
  charset = charset.substr(0, charset.find('*'));
  if (http::equal_ignoring_case(charset, "iso-8859-1")) {
    std::string text;
    for (const char c : bytes) append_utf8(text, static_cast<unsigned char>(c));
    return text;
  }
  const bool is_known =
      http::equal_ignoring_case(charset, "utf-8") || http::equal_ignoring_case(charset, "us-ascii");
  if (!is_known || !is_utf8(bytes)) return std::nullopt;
  return bytes;
}

struct Word {
  std::string text;
  std::size_t size = 0;  // as it was written
};

// The word that `value` begins with.
std::optional<Word> take_word(std::string_view value) {
  if (!value.starts_with(kBegin)) return std::nullopt;
  const std::size_t charset_end = value.find('?', kBegin.size());
  if (charset_end == std::string_view::npos || value.size() < charset_end + 3 ||
      value[charset_end + 2] != '?')
    return std::nullopt;
  const std::size_t payload_begin = charset_end + 3;
  const std::size_t end = value.find(kEnd, payload_begin);
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view payload = value.substr(payload_begin, end - payload_begin);
  std::optional<std::string> bytes;
  const char encoding = value[charset_end + 1];
  if (encoding == 'Q' || encoding == 'q') bytes = decode_quoted(payload);
  if (encoding == 'B' || encoding == 'b') bytes = from_base64(payload);
  if (!bytes) return std::nullopt;
  const std::string_view charset = value.substr(kBegin.size(), charset_end - kBegin.size());
  auto text = to_utf8(charset, *std::move(bytes));
  if (!text) return std::nullopt;
  return Word{*std::move(text), end + kEnd.size()};
}

std::string quoted(std::string_view character) {
  static constexpr std::string_view kDigits = "0123456789ABCDEF";
  if (character == " ") return "_";
  std::string out;
  for (const char c : character) {
    if (is_plain(c) && c != '=' && c != '?' && c != '_') {
      out += c;
      continue;
    }
    const auto byte = static_cast<unsigned char>(c);
    out += '=';
    out += kDigits[byte >> 4];
    out += kDigits[byte & 15];
  }
  return out;
}

}  // namespace

std::string decode_words(std::string_view value) {
  std::string text;
  std::string blanks;  // between two words they mean nothing
  bool is_after_word = false;
  while (!value.empty()) {
    if (auto word = take_word(value)) {
      if (!is_after_word) text += blanks;
      blanks.clear();
      text += word->text;
      value.remove_prefix(word->size);
      is_after_word = true;
      continue;
    }
    if (value.front() == ' ' || value.front() == '\t') {
      blanks += value.front();
    } else {
      text += blanks;
      blanks.clear();
      text += value.front();
      is_after_word = false;
    }
    value.remove_prefix(1);
  }
  return text + blanks;
}

// Characters are never cut, and no word is longer than it may be.
std::string encode_words(std::string_view text) {
  const auto plain = static_cast<std::size_t>(std::ranges::count_if(text, is_plain));
  if (plain == text.size()) return std::string(text);
  const bool is_quoted = 2 * plain >= text.size();
  std::string out;
  std::string payload;
  const auto end_word = [&] {
    if (!out.empty()) out += ' ';
    out += is_quoted ? kQuotedHead : kBase64Head;
    out += is_quoted ? payload : to_base64(as_bytes(payload));
    out += kEnd;
    payload.clear();
  };
  while (!text.empty()) {
    const std::size_t size = std::max<std::size_t>(first_utf8_char(text).size, 1);
    const std::string_view character = text.substr(0, size);
    const std::string next = is_quoted ? quoted(character) : std::string(character);
    if (payload.size() + next.size() > (is_quoted ? kPayloadMax : kBase64BytesMax)) end_word();
    payload += next;
    text.remove_prefix(size);
  }
  end_word();
  return out;
}

}  // namespace predastore::s3
