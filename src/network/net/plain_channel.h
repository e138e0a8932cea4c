#pragma once

#include <deque>
#include <string>

#include "net/plain_records.h"
#include "net/tcp_channel.h"

namespace predastore::net {

// An unencrypted channel. A CRC protects small writes. The kernel copies large buffers directly
// from the writer and to the reader, and nothing here verifies them: see kCheckedBufferMaxBytes.
class PlainChannel final : public TcpChannel {
 public:
  using TcpChannel::TcpChannel;

  Result<std::size_t> read_some(MutableByteSpan into) override;
  bool has_room(std::size_t size_bytes) const override;
  void write(ByteSpan bytes) override;  // at most kPlainCheckedMaxBytes
  void write_buffer(const Buffer& bytes) override;
  void flush() override;
  bool has_unsent() const override { return !unsent_.empty() || !checked_.empty(); }

 private:
  Result<std::size_t> read_records(MutableByteSpan into);
  void end_record(const Buffer& raw);
  void mark_sent(std::size_t size_bytes);
  void discard_unsent() override;

  PlainRecordReader reader_;
  std::string checked_;  // of the next record
  std::deque<Buffer> unsent_;
  std::size_t unsent_bytes_ = 0;
};

}  // namespace predastore::net
