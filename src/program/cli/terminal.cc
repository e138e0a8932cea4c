#include "cli/terminal.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <iostream>

#include "base/utf8.h"

namespace predastore::cli {
namespace {

// Joiners stay: some languages need them.
bool is_harmless(std::uint32_t code) {
  const bool is_control = code < 0x20 || (code >= 0x7F && code < 0xA0);
  const bool is_invisible = code == 0x200B || code == 0x200E || code == 0x200F ||
                            (code >= 0x2028 && code <= 0x202E) ||
                            (code >= 0x2060 && code <= 0x206F) || code == 0xFEFF ||
                            (code >= 0xFFF9 && code <= 0xFFFB) || code >= 0xE0000;
  return !is_control && !is_invisible;
}

std::string byte_text(char byte) {
  return fmt::format("\\x{:02x}", static_cast<unsigned char>(byte));
}

std::string escape(std::string_view text, bool keeps_lines) {
  std::string out;
  while (!text.empty()) {
    const Utf8Char next = first_utf8_char(text);
    const std::string_view bytes = text.substr(0, next.size == 0 ? 1 : next.size);
    text.remove_prefix(bytes.size());
    const bool is_kept = is_harmless(next.code) || (keeps_lines && next.code == '\n');
    if (next.size > 0 && is_kept) {
      out += bytes;
    } else if (next.size <= 1) {
      out += byte_text(bytes.front());
    } else {
      out += fmt::format("\\u{{{:x}}}", next.code);
    }
  }
  return out;
}

}  // namespace

std::string printable(std::string_view text) { return escape(text, false); }
std::string printable_lines(std::string_view text) { return escape(text, true); }

// Below 0x80 JSON itself has escaped what is in a text, and the rest is white space between values.
std::string printable_json(std::string_view json) {
  std::string out;
  while (!json.empty()) {
    const Utf8Char next = first_utf8_char(json);
    const std::string_view bytes = json.substr(0, next.size == 0 ? 1 : next.size);
    json.remove_prefix(bytes.size());
    if (next.size == 0) {
      out += "\\ufffd";
    } else if (next.code < 0x7F || is_harmless(next.code)) {
      out += bytes;
    } else if (next.code < 0x10000) {
      out += fmt::format("\\u{:04x}", next.code);
    } else {
      const std::uint32_t rest = next.code - 0x10000;
      out += fmt::format("\\u{:04x}\\u{:04x}", 0xD800 + (rest >> 10), 0xDC00 + (rest & 0x3FF));
    }
  }
  return out;
}

bool is_interactive() {
  const pid_t foreground = ::tcgetpgrp(STDIN_FILENO);
  const bool is_background = foreground > 0 && foreground != ::getpgrp();
  return ::isatty(STDIN_FILENO) != 0 && ::isatty(STDERR_FILENO) != 0 && !is_background;
}

std::string read_reply(std::string_view question) {
  constexpr int kReplySeconds = 30;
  fmt::print(stderr, "{}", question);
  pollfd input{STDIN_FILENO, POLLIN, 0};
  if (::poll(&input, 1, kReplySeconds * 1000) <= 0) {
    fmt::print(stderr, "\nno reply in {} s\n", kReplySeconds);
    return {};
  }
  std::string reply;
  std::getline(std::cin, reply);
  return reply;
}

bool offer_to_cancel() {
  if (!is_interactive()) return true;
  const std::string reply = read_reply("Continue? [y/N] ");
  return reply == "y" || reply == "Y" || reply == "yes";
}

}  // namespace predastore::cli
