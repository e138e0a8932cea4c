#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "base/buffer.h"
#include "base/result.h"

// The frames inside a connection of the TCP lane; see docs/internals/formats/tcp.md.
namespace predastore::net {

enum class FrameType : std::uint8_t { data = 1, end = 2, ready = 3 };

inline constexpr std::size_t kFrameHeaderBytes = 5;                         // type u8, length u32
inline constexpr std::size_t kFrameDataMaxBytes = std::size_t{192} * 1024;  // over TLS

using FrameHeader = std::array<std::byte, kFrameHeaderBytes>;
FrameHeader encode_frame_header(FrameType type, std::size_t size_bytes = 0);

// Tracks the frames that one side of a connection receives. It never sees payload, which the caller
// reads directly into its destination.
class FrameParser {
 public:
  enum class State : std::uint8_t {
    streaming,  // accepts DATA and END
    ended,      // accepts READY
    ready,      // accepts nothing
  };

  explicit FrameParser(std::size_t limit_bytes = kFrameDataMaxBytes)
      : data_max_bytes_(limit_bytes) {}

  std::size_t data_max_bytes() const { return data_max_bytes_; }
  State state() const { return state_; }
  void begin_stream();  // not while streaming

  // The payload bytes that precede the next header.
  std::size_t payload_bytes() const { return payload_bytes_; }
  void consume_payload(std::size_t size_bytes);

  // Where the rest of the next header belongs. Only while payload_bytes() is 0.
  MutableByteSpan header_space() { return MutableByteSpan{header_}.subspan(header_bytes_); }
  // Corruption: the frame is malformed or out of order, and the connection must be closed.
  Result<void> consume_header(std::size_t size_bytes);

 private:
  std::size_t data_max_bytes_;
  State state_ = State::ended;
  FrameHeader header_{};
  std::size_t header_bytes_ = 0;
  std::size_t payload_bytes_ = 0;
};

}  // namespace predastore::net
