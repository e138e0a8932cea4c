#pragma once

#include <array>
#include <cstddef>
#include <string>

#include "base/buffer.h"
#include "base/result.h"

namespace predastore::net {

// The record layer that replaces TLS on an unencrypted connection. Numbers are little-endian.
//
//   record := checked_length:u16 raw_length:u32 checked_crc32:u32 header_crc32:u32 checked raw
inline constexpr std::size_t kPlainHeaderBytes = 14;
inline constexpr std::size_t kPlainCheckedMaxBytes = 4096;
inline constexpr std::size_t kPlainRawMaxBytes = std::size_t{1088} * 1024;  // any fetch response

// A record without its raw bytes.
std::string encode_plain_record(ByteSpan checked, std::size_t raw_bytes);

// Extracts the byte stream from records. It returns checked bytes only after verifying all of them.
class PlainRecordReader {
 public:
  // 0: more input is needed. Corruption: the connection must be closed.
  Result<std::size_t> read(MutableByteSpan into);

  // Where the next input belongs, after read() has returned 0. Raw bytes bypass the buffer.
  struct Space {
    MutableByteSpan direct;  // a prefix of `into`
    MutableByteSpan buffered;
  };
  Space prepare(MutableByteSpan into);
  // Returns how many of the received bytes are in `space.direct`.
  std::size_t commit(const Space& space, std::size_t received_bytes);

 private:
  Result<void> begin_record();

  std::array<std::byte, kPlainHeaderBytes + kPlainCheckedMaxBytes> buffer_{};
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  std::size_t record_bytes_ = 0;  // of the current record, not yet returned
};

}  // namespace predastore::net
