#include "net/plain_channel.h"

#include <algorithm>
#include <array>

#include "net/tcp_failure.h"
#include "net/transport.h"

namespace predastore::net {
namespace {

static_assert(kPlainCheckedMaxBytes == kCheckedBufferMaxBytes);

constexpr std::size_t kPlainUnsentMaxBytes = std::size_t{256} * 1024;
constexpr std::size_t kPiecesPerSend = 64;

}  // namespace

Result<std::size_t> PlainChannel::read_some(MutableByteSpan into) {
  if (close_reason()) return *close_reason();
  Result<std::size_t> count = read_records(into);
  if (!count) abort(count.error());
  return count;
}

Result<std::size_t> PlainChannel::read_records(MutableByteSpan into) {
  for (;;) {
    const Result<std::size_t> buffered = reader_.read(into);
    // The stored shard is intact, so the caller must see a network failure and not Corruption.
    if (!buffered) return make_tcp_failure(buffered.error().detail);
    if (*buffered > 0) return *buffered;
    const PlainRecordReader::Space space = reader_.prepare(into);
    PREDA_TRY(const std::size_t received_bytes, receive(space.direct, space.buffered));
    const std::size_t direct_bytes = reader_.commit(space, received_bytes);
    if (direct_bytes > 0 || received_bytes == 0) return direct_bytes;
  }
}

// A frame of any size fits, because the queue only refers to the writer's memory.
bool PlainChannel::has_room(std::size_t /*size_bytes*/) const {
  return unsent_bytes_ <= kPlainUnsentMaxBytes;
}

void PlainChannel::write(ByteSpan bytes) {
  if (write_error()) return;
  if (checked_.size() + bytes.size() > kPlainCheckedMaxBytes) end_record({});
  checked_.append(as_text(bytes));
  post_flush();
}

void PlainChannel::write_buffer(const Buffer& bytes) {
  if (bytes.size() <= kPlainCheckedMaxBytes) {
    write(bytes);
  } else if (!write_error()) {
    end_record(bytes);
    post_flush();
  }
}

void PlainChannel::end_record(const Buffer& raw) {
  unsent_.push_back(Buffer::take(encode_plain_record(as_bytes(checked_), raw.size())));
  unsent_bytes_ += unsent_.back().size() + raw.size();
  if (!raw.empty()) unsent_.push_back(raw);
  checked_.clear();
}

void PlainChannel::flush() {
  if (!checked_.empty()) end_record({});
  while (can_send() && !unsent_.empty()) {
    std::array<iovec, kPiecesPerSend> pieces{};
    const std::size_t count = std::min(pieces.size(), unsent_.size());
    for (std::size_t i = 0; i < count; ++i)
      pieces[i] = {const_cast<std::byte*>(unsent_[i].data()), unsent_[i].size()};
    mark_sent(send({pieces.data(), count}));
  }
  if (has_room(0)) wake_writers();
}

void PlainChannel::mark_sent(std::size_t size_bytes) {
  unsent_bytes_ -= size_bytes;
  while (size_bytes > 0 && size_bytes >= unsent_.front().size()) {
    size_bytes -= unsent_.front().size();
    unsent_.pop_front();
  }
  if (size_bytes > 0) unsent_.front() = unsent_.front().slice(size_bytes);
}

void PlainChannel::discard_unsent() {
  checked_.clear();
  unsent_.clear();
  unsent_bytes_ = 0;
}

}  // namespace predastore::net
