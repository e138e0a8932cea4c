#include "net/tcp_frames.h"

#include "base/codec.h"

namespace predastore::net {

FrameHeader encode_frame_header(FrameType type, std::size_t size_bytes) {
  PREDA_ASSERT(size_bytes <= UINT32_MAX);
  FrameHeader header{static_cast<std::byte>(type)};
  for (std::size_t i = 1; i < header.size(); ++i, size_bytes >>= 8U)
    header[i] = static_cast<std::byte>(size_bytes & 0xffU);
  return header;
}

void FrameParser::begin_stream() {
  PREDA_ASSERT(state_ != State::streaming);
  state_ = State::streaming;
}

void FrameParser::consume_payload(std::size_t size_bytes) {
  PREDA_ASSERT(size_bytes <= payload_bytes_);
  payload_bytes_ -= size_bytes;
}

Result<void> FrameParser::consume_header(std::size_t size_bytes) {
  PREDA_ASSERT(payload_bytes_ == 0 && size_bytes <= header_.size() - header_bytes_);
  header_bytes_ += size_bytes;
  if (header_bytes_ < header_.size()) return {};
  header_bytes_ = 0;
  Decoder in{header_};
  const auto type = static_cast<FrameType>(in.le<std::uint8_t>());
  const std::size_t length = in.le<std::uint32_t>();
  const bool is_streaming = state_ == State::streaming;
  if (type == FrameType::data && is_streaming && length > 0 && length <= data_max_bytes_) {
    payload_bytes_ = length;
  } else if (type == FrameType::end && is_streaming && length == 0) {
    state_ = State::ended;
  } else if (type == FrameType::ready && state_ == State::ended && length == 0) {
    state_ = State::ready;
  } else {
    return make_error(ErrorCode::Corruption, "the peer sent an invalid frame");
  }
  return {};
}

}  // namespace predastore::net
