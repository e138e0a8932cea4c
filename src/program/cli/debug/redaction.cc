#include "cli/debug/redaction.h"

#include <algorithm>
#include <array>
#include <sstream>
#include <string_view>

#include "http/message.h"

namespace predastore::cli {
namespace {

constexpr std::size_t kNoMatch = std::string_view::npos;
constexpr std::string_view kValueDelimiters = " \t\r\n\"\\&";
constexpr std::array<std::string_view, 6> kSecretNames = {
    "secret", "password", "token", "signature", "credential", "authorization"};

// Marks bytes of the original text, so that one replacement cannot hide a match from another rule.
class Redactor {
 public:
  explicit Redactor(std::string_view text) : text_(text), is_secret_(text.size()) {}

  void mark_literal(std::string_view secret) {
    if (secret.empty()) return;
    for (std::size_t at = text_.find(secret); at != kNoMatch; at = text_.find(secret, at + 1))
      mark(at, at + secret.size());
  }

  // A truncated log can lack either boundary of a key.
  void mark_private_keys() {
    constexpr std::string_view kBoundary = "PRIVATE KEY-----";
    for (std::size_t done = 0, at = text_.find(kBoundary); at != kNoMatch;
         at = text_.find(kBoundary, done)) {
      const std::size_t dashes = text_.rfind("-----", at);
      const bool is_start = dashes != kNoMatch && text_.substr(dashes).starts_with("-----BEGIN");
      const std::size_t end = is_start ? text_.find(kBoundary, at + 1) : at;
      const std::size_t begin = is_start ? dashes : done;
      done = end == kNoMatch ? end : end + kBoundary.size();
      mark(begin, done);
    }
  }

  void mark_join_tokens() {
    constexpr std::string_view kPrefix = "predastore-join-";
    for (std::size_t at = text_.find(kPrefix); at != kNoMatch; at = text_.find(kPrefix, at))
      at = mark(at, text_.find_first_of(kValueDelimiters, at));
  }

  // Includes path and query, which authenticate many webhooks.
  void mark_url_credentials() {
    for (std::size_t at = text_.find("://"); at != kNoMatch; at = text_.find("://", at)) {
      at += 3;
      const std::string_view authority = text_.substr(at, text_.find_first_of("/? \n\"", at) - at);
      if (const std::size_t end = authority.rfind('@'); end != kNoMatch) mark(at, at + end);
      at += authority.size();
      if (text_.substr(at).starts_with('/') || text_.substr(at).starts_with('?'))
        at = mark(at + 1, text_.find_first_of(" \n\"'\\", at));
    }
  }

  // NAME=VALUE, NAME: VALUE and "NAME":"VALUE".
  void mark_named_values() {
    const std::string lower = http::to_lower(text_);
    for (const std::string_view word : kSecretNames) {
      for (std::size_t at = lower.find(word); at != kNoMatch; at = lower.find(word, at)) {
        const std::size_t name_end = lower.find_first_not_of("abcdefghijklmnopqrstuvwxyz_-", at);
        // `key create` separates this name from its value with a space only.
        const bool is_column = text_.substr(at).starts_with("secret_access_key ");
        at = text_.find_first_not_of("\\\"' \t", name_end);
        if (at == kNoMatch) break;
        const bool has_separator = text_[at] == '=' || text_[at] == ':';
        if (has_separator || is_column) at = mark_value(has_separator ? at + 1 : at);
      }
    }
  }

  std::string result() const {
    std::string out;
    for (std::size_t i = 0; i < text_.size(); ++i) {
      if (!is_secret_[i]) {
        out += text_[i];
      } else if (i == 0 || !is_secret_[i - 1]) {
        out += "[redacted]";
      }
    }
    return out;
  }

 private:
  // A value can contain spaces, so it extends to the next unescaped quote or the end of the line.
  std::size_t mark_value(std::size_t from) {
    std::size_t begin = text_.find_first_not_of(" \t", from);
    if (begin == kNoMatch) return begin;
    if (text_[begin] == '"') ++begin;
    std::size_t end = begin;
    while (end < text_.size() && text_[end] != '"' && text_[end] != '\n')
      end += text_[end] == '\\' ? 2U : 1U;
    return mark(begin, end);
  }

  std::size_t mark(std::size_t begin, std::size_t end) {
    for (std::size_t i = begin; i < std::min(end, text_.size()); ++i) is_secret_[i] = true;
    return end;
  }

  std::string_view text_;
  std::vector<bool> is_secret_;
};

}  // namespace

std::string redact(const std::string& text, const std::vector<std::string>& known_secrets) {
  Redactor redactor{text};
  for (const std::string& secret : known_secrets) redactor.mark_literal(secret);
  redactor.mark_private_keys();
  redactor.mark_join_tokens();
  redactor.mark_url_credentials();
  redactor.mark_named_values();
  return redactor.result();
}

std::string without_toml_comments(const std::string& text) {
  std::string out;
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line);) {
    // Skips the first string, which may be a path that contains '#'. In doubt, removes too much.
    std::size_t from = line.find_first_of("#\"'");
    if (from != kNoMatch && line[from] != '#') from = line.find(line[from], from + 1);
    out.append(line, 0, line.find('#', from == kNoMatch ? 0 : from)).push_back('\n');
  }
  return out;
}

}  // namespace predastore::cli
