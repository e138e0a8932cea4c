#include "digest/md5_lanes.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/codec.h"

namespace predastore::digest {

// ---- one stream

void Md5Stream::run_blocks(ByteSpan blocks) {
  PREDA_ASSERT(blocks.size() % kMd5BlockBytes == 0);
  if (blocks.empty()) return;
  const Md5Lane lane{&state_, blocks.data()};
  hash_blocks(best_vectors(), {&lane, 1}, blocks.size() / kMd5BlockBytes);
}

// Completes the block that has begun, or as much of it as there is; what is left of `bytes`.
ByteSpan Md5Stream::fill_rest(ByteSpan bytes) {
  const std::size_t filled = rest_size();
  if (filled == 0) return bytes;
  const std::size_t count = std::min(kMd5BlockBytes - filled, bytes.size());
  if (count > 0) std::memcpy(rest_.data() + filled, bytes.data(), count);
  size_bytes_ += count;
  if (filled + count == kMd5BlockBytes) run_blocks(rest_);
  return bytes.subspan(count);
}

void Md5Stream::update(ByteSpan bytes) {
  bytes = fill_rest(bytes);
  const std::size_t whole = bytes.size() / kMd5BlockBytes * kMd5BlockBytes;
  run_blocks(bytes.first(whole));
  bytes = bytes.subspan(whole);
  if (!bytes.empty()) std::memcpy(rest_.data(), bytes.data(), bytes.size());
  size_bytes_ += whole + bytes.size();
}

std::string Md5Stream::finish() {
  const std::uint64_t size_bits = size_bytes_ * 8;
  std::array<std::byte, 2 * kMd5BlockBytes> padding{std::byte{0x80}};
  const std::size_t filled = rest_size();
  const std::size_t zeros_end =
      filled < kMd5BlockBytes - 8 ? kMd5BlockBytes - 8 : 2 * kMd5BlockBytes - 8;
  update(ByteSpan{padding}.first(zeros_end - filled));
  std::array<std::byte, 8> size{};
  std::memcpy(size.data(), &size_bits, sizeof size_bits);
  update(size);
  std::string digest(16, '\0');
  std::memcpy(digest.data(), state_.data(), digest.size());
  *this = Md5Stream{};
  return digest;
}

std::string Md5Stream::save() const {
  Encoder out;
  for (const std::uint32_t word : state_) out.le(word);
  out.le(size_bytes_).raw(ByteSpan{rest_}.first(rest_size()));
  return std::move(out).take();
}

bool Md5Stream::restore(std::string_view saved) {
  Decoder in{as_bytes(saved)};
  Md5Stream stream;
  for (std::uint32_t& word : stream.state_) word = in.le<std::uint32_t>();
  stream.size_bytes_ = in.le<std::uint64_t>();
  std::ranges::copy(in.raw(stream.rest_size()), stream.rest_.begin());
  if (!in.finished()) return false;
  *this = stream;
  return true;
}

// ---- many streams

class Md5Lanes {
 public:
  Md5Lanes(std::span<Md5Work> works, Md5Vectors vectors) : vectors_(vectors) {
    for (Md5Work& work : works) waiting_.push_back({&work, 0, {}});
  }

  // As many as there are lanes go on in step, as far as the shortest of their pieces reaches.
  void run() {
    std::vector<Cursor> lanes;
    for (;;) {
      while (lanes.size() < kMd5LanesMax && !waiting_.empty()) {
        if (next_blocks(waiting_.back())) lanes.push_back(waiting_.back());
        waiting_.pop_back();
      }
      if (lanes.empty()) return;
      advance(lanes);
      std::erase_if(lanes, [](Cursor& each) { return each.blocks.empty() && !next_blocks(each); });
    }
  }

 private:
  struct Cursor {
    Md5Work* work;
    std::size_t next_piece;
    ByteSpan blocks;  // whole ones
  };

  // False: the stream has everything. What is no whole block is hashed at once or kept by it.
  static bool next_blocks(Cursor& cursor) {
    Md5Stream& stream = *cursor.work->stream;
    while (cursor.next_piece < cursor.work->pieces.size()) {
      const ByteSpan bytes = stream.fill_rest(cursor.work->pieces[cursor.next_piece]);
      const std::size_t whole = bytes.size() / kMd5BlockBytes * kMd5BlockBytes;
      if (whole == 0) {
        stream.update(bytes);
        ++cursor.next_piece;
        continue;
      }
      cursor.work->pieces[cursor.next_piece] = bytes.subspan(whole);
      cursor.blocks = bytes.first(whole);
      return true;
    }
    return false;
  }

  void advance(std::vector<Cursor>& cursors) const {
    std::size_t size = cursors.front().blocks.size();
    for (const Cursor& each : cursors) size = std::min(size, each.blocks.size());
    std::array<Md5Lane, kMd5LanesMax> lanes;
    for (std::size_t i = 0; i < cursors.size(); ++i)
      lanes[i] = {&cursors[i].work->stream->state_, cursors[i].blocks.data()};
    hash_blocks(vectors_, std::span{lanes}.first(cursors.size()), size / kMd5BlockBytes);
    for (Cursor& each : cursors) {
      each.work->stream->size_bytes_ += size;
      each.blocks = each.blocks.subspan(size);
    }
  }

  Md5Vectors vectors_;
  std::vector<Cursor> waiting_;
};

void update_together(std::span<Md5Work> works, Md5Vectors vectors) {
  Md5Lanes{works, vectors}.run();
}

}  // namespace predastore::digest
