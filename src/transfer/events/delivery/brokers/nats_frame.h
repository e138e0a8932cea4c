#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace predastore::notify {

// What a NATS server sends. Each line ends with CRLF.
//   INFO json | PING | PONG | +OK | -ERR text
//   MSG subject sid [reply] size, and a line with the body
//   HMSG subject sid [reply] header_size size, and a line with the headers and the body
struct NatsFrame {
  enum class Kind : std::uint8_t { info, ping, pong, ok, error, message };
  Kind kind = Kind::ok;
  std::string subject{};
  std::string headers{};
  std::string body{};  // or the rest of the line
};

// Removes the first frame from `input`. No value if it is incomplete.
Result<std::optional<NatsFrame>> take_nats_frame(std::string& input);

}  // namespace predastore::notify
