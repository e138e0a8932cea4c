#include "object/download.h"

#include <algorithm>

#include "digest/crc.h"
#include "env/blocking.h"
#include "object/decrypting_sink.h"

namespace predastore::object {
namespace {

constexpr std::size_t kSliceBytes = 256 * 1024;  // of one write to the client
constexpr Duration kSlowAfter = 500ms;           // for a slice
// A slow client that takes so much within a second is slow no longer.
constexpr std::uint64_t kPaceBytes = 1024 * 1024;
constexpr Duration kPaceTime = 1s;
constexpr const char* kReplacedDuringRead = "the object was replaced while it was read";

// An object whose shards are lost is damaged. Clients must not take it for one that is not there.
Error unreadable(Error error) {
  if (error.code != ErrorCode::NotFound) return error;
  return make_error(ErrorCode::Corruption, std::move(error.detail));
}

// The last part that does not begin after the byte; empty ones do not hold it.
Result<std::size_t> part_at(const std::vector<std::uint64_t>& begins, std::uint64_t byte) {
  const auto after = std::upper_bound(begins.begin(), begins.end(), byte);
  if (after == begins.begin()) return make_error(ErrorCode::Internal, "the object has no parts");
  return static_cast<std::size_t>(after - begins.begin()) - 1;
}

}  // namespace

// ---- ChunkedObjectReader

ChunkedObjectReader::ChunkedObjectReader(ChunkedObjectStore& store, std::string bucket,
                                         std::string key, meta::ObjectAndLayouts found)
    : store_(store),
      subject_(std::make_shared<ReadSubject>(std::move(bucket), std::move(key),
                                             std::move(found.record))),
      inline_bytes_(Buffer::take(std::move(found.inline_bytes))) {
  std::uint64_t begin = found.parts_begin;
  for (const ObjectPart& part : record().parts) {
    part_begins_.push_back(begin);
    begin += part.size_bytes;
  }
  // Of some parts the last one is that of the object, wherever the others end.
  if (found.has_some_parts && !part_begins_.empty())
    part_begins_.back() = record().size_bytes - record().parts.back().size_bytes;
  stored_begins_ = part_begins_;
  std::uint64_t tag_bytes = 0;
  for (std::size_t i = 0; i < stored_begins_.size(); ++i) {
    stored_begins_[i] += tag_bytes;
    tag_bytes += record().parts[i].stored_size_bytes() - record().parts[i].size_bytes;
  }
  keep(std::move(found.layouts));
}

Result<void> ChunkedObjectReader::unlock(crypto::Secret data_key) {
  PREDA_CHECK(check_data_key(record().encryption, data_key));
  PREDA_CHECK(open_checksums(data_key, subject_->record));
  data_key_ = std::move(data_key);
  return {};
}

std::uint64_t ChunkedObjectReader::begin_of(PartNumber number) const {
  for (std::size_t i = 0; i < record().parts.size(); ++i) {
    if (record().parts[i].part_number == number) return part_begins_[i];
  }
  return 0;
}

void ChunkedObjectReader::keep(std::vector<ChunkLayout> layouts) {
  if (layouts_.size() > store_.options_.layout_page_chunks) layouts_.clear();
  for (ChunkLayout& layout : layouts) {
    const Key key{layout.object_id, layout.chunk_index};
    layouts_.insert_or_assign(key, std::move(layout));
  }
}

ChunkedObjectReader::Key ChunkedObjectReader::key_of(const Piece& piece) const {
  const ObjectPart& part = record().parts[piece.part];
  return {part.object_id, chunk_index_of(part.part_number, piece.chunk_number)};
}

Result<ChunkedObjectReader::Piece> ChunkedObjectReader::piece_at(std::uint64_t first_byte,
                                                                 std::uint64_t end_bytes) const {
  Piece piece;
  PREDA_TRY(piece.part, part_at(stored_begins_, first_byte));
  const ObjectPart& part = record().parts[piece.part];
  const std::uint64_t in_part = first_byte - stored_begins_[piece.part];
  const std::uint64_t stored_bytes = part.stored_size_bytes();
  if (in_part >= stored_bytes || part.chunk_size_bytes == 0)
    return make_error(ErrorCode::Internal, "the object is shorter than its recorded size");
  piece.chunk_number = in_part / part.chunk_size_bytes;
  if (piece.chunk_number >= 1U << 16)
    return make_error(ErrorCode::Internal, "the part has too many chunks");
  const std::uint64_t chunk_begin = piece.chunk_number * part.chunk_size_bytes;
  piece.chunk_begin_bytes = stored_begins_[piece.part] + chunk_begin;
  piece.chunk_size_bytes =
      std::min<std::uint64_t>(part.chunk_size_bytes, stored_bytes - chunk_begin);
  piece.offset_bytes = in_part - chunk_begin;
  piece.size_bytes = std::min(piece.chunk_size_bytes - piece.offset_bytes, end_bytes - first_byte);
  return piece;
}

Result<ChunkLayout> ChunkedObjectReader::checked(const Piece& piece, ChunkLayout layout) const {
  if (layout.size_bytes != piece.chunk_size_bytes)
    return make_error(ErrorCode::Corruption, "the chunk layout does not match the object size");
  return layout;
}

Task<Result<ChunkLayout>> ChunkedObjectReader::layout_of(Piece piece) {
  auto found = layouts_.find(key_of(piece));
  if (found == layouts_.end()) {
    PREDA_CO_CHECK(co_await find_layouts(piece, store_.options_.layout_page_chunks));
    found = layouts_.find(key_of(piece));
  }
  if (found == layouts_.end()) co_return make_error(ErrorCode::Unavailable, kReplacedDuringRead);
  co_return checked(piece, found->second);
}

Task<Result<ChunkLayout>> ChunkedObjectReader::fresh_layout_of(Piece piece, ChunkLayout old) {
  layouts_.erase(key_of(piece));
  PREDA_CO_CHECK(co_await find_layouts(piece, 1));
  PREDA_CO_TRY(ChunkLayout fresh, co_await layout_of(piece));
  if (fresh != old) co_return fresh;
  // Garbage collection deletes the shards before the layout, so their absence is not damage.
  if (is_released_) co_return make_error(ErrorCode::Unavailable, kReplacedDuringRead);
  co_return make_error(ErrorCode::Conflict, "the chunk layout is unchanged");
}

// Of this chunk and the following ones, for the bytes of `chunk_count` full chunks.
Task<Result<void>> ChunkedObjectReader::find_layouts(Piece piece, std::uint64_t chunk_count) {
  const std::uint64_t chunk_bytes = record().parts[piece.part].plain_bytes_per_chunk();
  const std::uint64_t begin = part_begins_[piece.part] + piece.chunk_number * chunk_bytes;
  const std::uint64_t end = std::min(begin + chunk_count * chunk_bytes, record().size_bytes);
  auto page = co_await store_.meta_.get_object(subject_->bucket, subject_->key, begin, end - 1,
                                               store_.meta_deadline(), record().version_selector());
  if (!page && page.error().code != ErrorCode::NotFound) co_return page.error();
  is_released_ = !page || !subject_->follow(page->record);
  if (is_released_) co_return co_await find_released(piece, chunk_count);
  keep(std::move(page->layouts));
  co_return Result<void>{};
}

// Replaced or deleted meanwhile, or under another name: its chunks are kept for readers.
Task<Result<void>> ChunkedObjectReader::find_released(Piece piece, std::uint64_t chunk_count) {
  std::vector<std::string> keys;
  const std::uint64_t end =
      std::min(piece.chunk_number + chunk_count, record().parts[piece.part].chunk_count());
  for (; piece.chunk_number < end; ++piece.chunk_number) {
    const auto [object_id, chunk_index] = key_of(piece);
    keys.push_back(chunk_key(object_id, chunk_index));
  }
  PREDA_CO_TRY(meta::NamedLayouts found,
               co_await store_.meta_.layouts_of(std::move(keys), store_.meta_deadline()));
  keep(std::move(found.layouts));
  co_return Result<void>{};
}

Task<Result<void>> ChunkedObjectReader::send(ByteRange range, BodySink& sink) {
  if (range.first > range.last || range.last >= record().size_bytes)
    co_return make_error(ErrorCode::InvalidArgument, "the byte range is outside the object");
  if (record().encryption.is_encrypted() || record().parts.front().is_encrypted())
    co_return co_await send_decrypted(range, sink);
  if (record().parts.front().is_inline()) co_return co_await send_inline(range, sink);
  co_return co_await send_chunks(range, sink);
}

Task<Result<void>> ChunkedObjectReader::send_chunks(ByteRange stored, BodySink& sink) {
  const LongReads::Read counted{store_.long_reads_, subject_};
  Download download{store_, *this, stored, sink};
  co_return co_await download.run();
}

// Reads only the packages that the range touches.
Task<Result<void>> ChunkedObjectReader::send_decrypted(ByteRange range, BodySink& sink) {
  if (data_key_.empty()) co_return make_error(ErrorCode::InvalidArgument, kDataKeyRequired);
  const std::span<const ObjectPart> parts{record().parts};
  PREDA_CO_TRY(const std::size_t first, part_at(part_begins_, range.first));
  PREDA_CO_TRY(const std::size_t last, part_at(part_begins_, range.last));
  const std::uint64_t first_offset = range.first - part_begins_[first];
  const std::uint64_t last_offset = range.last - part_begins_[last];
  if (first_offset >= parts[first].size_bytes || last_offset >= parts[last].size_bytes)
    co_return make_error(ErrorCode::Internal, "the object is shorter than its recorded size");
  const std::uint64_t begin = stored_begins_[first] + package_begin(first_offset);
  const std::uint64_t end = stored_begins_[last] + package_end(parts[last], last_offset);
  PackageDecoder decoder{data_key_, parts.subspan(first), first_offset,
                         range.last - range.first + 1};
  DecryptingSink decrypting{decoder, store_.chunks_, sink};
  if (!parts.front().is_inline()) {
    const ByteRange stored{begin, end - 1};
    PREDA_CO_CHECK(co_await send_chunks(stored, decrypting));
  } else if (end <= inline_bytes_.size()) {
    PREDA_CO_CHECK(co_await decrypting.write(inline_bytes_.slice(begin, end - begin)));
  }
  if (decoder.is_complete()) co_return Result<void>{};
  co_return make_error(ErrorCode::Corruption, "the encrypted data is truncated");
}

// They came with the record. They are held against the object's checksum, whatever range of them
// is asked for.
Task<Result<void>> ChunkedObjectReader::send_inline(ByteRange range, BodySink& sink) {
  if (inline_bytes_.size() != record().size_bytes)
    co_return make_error(ErrorCode::Corruption, "the inline data does not match the object size");
  if (ObjectVerifier::is_of_use(record().checksum)) {
    ObjectVerifier verifier{record().checksum};
    if (verifier.needs_bytes())
      verifier.add_bytes(inline_bytes_);
    else
      verifier.add_chunk(digest::crc64nvme(inline_bytes_, 0), inline_bytes_.size());
    PREDA_CO_CHECK(verifier.finish());
  }
  co_return co_await sink.write(inline_bytes_.slice(range.first, range.last - range.first + 1));
}

// ---- Download

Download::Download(ChunkedObjectStore& store, ChunkedObjectReader& reader, ByteRange range,
                   BodySink& sink)
    : store_(store),
      reader_(reader),
      sink_(sink),
      next_byte_(range.first),
      end_byte_(range.last + 1),
      read_ahead_(store.options_.read_windows_max) {
  const ObjectRecord& record = reader_.record();
  is_plaintext_ = !record.encryption.is_encrypted();
  is_whole_ = is_plaintext_ && end_byte_ - next_byte_ == record.size_bytes;
  if (!is_whole_ || !ObjectVerifier::is_of_use(record.checksum)) return;
  verifier_.emplace(record.checksum);
  verified_end_ = record.size_bytes;
}

Task<Result<void>> Download::run() {
  Result<void> sent = verify_composite();
  while (sent) {
    sent = co_await fill();
    if (!sent || windows_.empty()) break;
    auto window = windows_.front();
    sent = co_await wait_for(*window);
    if (!sent) break;
    sent = co_await write(*window);
    windows_.pop_front();
    if (window->has_reserve) {
      is_reserve_used_ = false;
      share_reserve();
    }
  }
  for (const auto& window : windows_) window->is_abandoned = true;
  co_return sent;
}

Task<Result<void>> Download::wait_for(Window& window) {
  if (!window.is_done && next_byte_ < end_byte_)
    co_await window.changed.wait_until(store_.env_.clock.now() + ReadAhead::kLateAfter);
  if (window.is_done) {
    read_ahead_.note_punctual();
    co_return Result<void>{};
  }
  read_ahead_.note_late();
  PREDA_CO_CHECK(co_await fill());
  // Bounded by the read's own time-out.
  const Instant begun = store_.env_.clock.now();
  while (!window.is_done) co_await window.changed.wait();
  read_ahead_.note_wait(store_.env_.clock.now() - begun);
  co_return Result<void>{};
}

// Who has room for a whole window gives others the room for a stripe each when they wait.
void Download::share_reserve() {
  if (!store_.get_reserve_.is_short()) return;
  reserve_bytes_ -= std::exchange(surplus_bytes_, 0);
  surplus_.release();
}

// Whole stripes, with their parity in case they have to be decoded.
std::uint64_t Download::memory_of(const ChunkedObjectReader::Piece& piece, RsConfig rs) const {
  const std::uint64_t stripe = chunk::stripe_size_bytes(rs);
  const std::uint64_t first = piece.offset_bytes / stripe;
  const std::uint64_t last = (piece.offset_bytes + piece.size_bytes - 1) / stripe;
  const std::uint64_t data =
      std::min(piece.chunk_size_bytes - first * stripe, (last - first + 1) * stripe);
  return (data * rs.width() + rs.data_shards - 1) / rs.data_shards;
}

bool Download::try_acquire_reserve(std::uint64_t bytes, RsConfig rs) {
  const std::uint64_t whole = std::min(bytes, store_.options_.get_reserve_bytes);
  const std::uint64_t stripe =
      std::min<std::uint64_t>(whole, std::uint64_t{rs.width()} * kSegmentSizeBytes);
  auto memory = store_.get_reserve_.try_acquire(stripe);
  if (!memory) return false;
  auto surplus = store_.get_reserve_.try_acquire(whole - stripe);
  if (!surplus) return false;
  reserve_ = std::move(*memory);
  surplus_ = std::move(*surplus);
  reserve_bytes_ = bytes;
  surplus_bytes_ = bytes - stripe;
  is_admitted_ = true;
  return true;
}

// Only while nothing is under way, so that nobody waits for it with memory in hand.
Task<Result<void>> Download::acquire_reserve(std::uint64_t bytes) {
  reserve_.release();
  surplus_.release();
  reserve_bytes_ = surplus_bytes_ = 0;
  const std::uint64_t share = std::min(bytes, store_.options_.get_reserve_bytes);
  using Caller = MemoryBudget::Caller;
  const Caller caller = is_admitted_ ? Caller::under_way : Caller::newcomer;
  PREDA_CO_TRY(reserve_, co_await store_.get_reserve_.acquire(share, caller));
  is_admitted_ = true;
  reserve_bytes_ = bytes;
  co_return Result<void>{};
}

Task<Result<void>> Download::fill() {
  const std::size_t windows_max = is_slow_ ? 1 : read_ahead_.windows();
  while (next_byte_ < end_byte_ && windows_.size() < windows_max) {
    PREDA_CO_TRY(ChunkedObjectReader::Piece piece, reader_.piece_at(next_byte_, end_byte_));
    PREDA_CO_TRY(ChunkLayout layout, co_await reader_.layout_of(piece));
    // Up to a boundary of stripes, so that no stripe is fetched twice.
    const std::uint64_t stripe = chunk::stripe_size_bytes(layout.rs);
    const std::uint64_t stripes =
        std::max<std::uint64_t>(store_.options_.read_window_bytes / stripe, 1);
    const std::uint64_t window_end = (piece.offset_bytes / stripe + stripes) * stripe;
    piece.size_bytes = std::min(piece.size_bytes, window_end - piece.offset_bytes);
    if (is_slow_)
      piece.size_bytes = std::min<std::uint64_t>(
          piece.size_bytes, kSegmentSizeBytes - piece.offset_bytes % kSegmentSizeBytes);
    const std::uint64_t full = stripes * layout.rs.width() * kSegmentSizeBytes;
    const std::uint64_t ahead = store_.options_.get_ahead_bytes - store_.get_ahead_.available();
    if (!read_ahead_.allows(windows_.size(), ahead / full)) break;
    std::uint64_t memory = memory_of(piece, layout.rs);
    auto window = std::make_shared<Window>(store_.env_.clock);
    if (windows_.empty() && memory > reserve_bytes_) {
      const bool is_last = next_byte_ + piece.size_bytes >= end_byte_;
      const std::uint64_t wanted = is_last ? memory : std::max(memory, full);
      if (is_slow_ || !try_acquire_reserve(wanted, layout.rs)) {
        // Many are served at the same time: a stripe each is better than to be sent away.
        piece.size_bytes = std::min(piece.size_bytes, stripe - piece.offset_bytes % stripe);
        memory = memory_of(piece, layout.rs);
        if (memory > reserve_bytes_) {
          PREDA_CO_CHECK(co_await acquire_reserve(memory));
        }
      }
    }
    if (!is_reserve_used_ && memory <= reserve_bytes_) {
      is_reserve_used_ = window->has_reserve = true;
    } else if (store_.get_ahead_.try_acquire(memory)) {
      window->ahead = SemaphoreHold{store_.get_ahead_, memory};
    } else {
      break;
    }
    next_byte_ += piece.size_bytes;
    window->piece = piece;
    window->layout = std::move(layout);
    windows_.push_back(window);
    store_.tasks_.spawn(fetch(store_, window));
  }
  co_return Result<void>{};
}

Task<void> Download::fetch(ChunkedObjectStore& store, std::shared_ptr<Window> window) {
  const Instant deadline = store.env_.clock.now() + store.options_.read_timeout;
  auto bytes = co_await store.flights_.read(window->layout, window->piece.offset_bytes,
                                            window->piece.size_bytes, deadline);
  if (!window->is_abandoned) window->bytes = std::move(bytes);
  window->is_done = true;
  window->changed.notify_all();
}

// The layout may be an old one: its chunk was repaired or moved since.
Task<Result<Download::Segments>> Download::again(Window& window) {
  Error error = window.bytes.error();
  auto fresh = co_await reader_.fresh_layout_of(window.piece, window.layout);
  if (!fresh) {
    if (fresh.error().code == ErrorCode::Conflict) co_return error;
    co_return fresh.error();
  }
  window.layout = std::move(*fresh);
  const Instant deadline = store_.env_.clock.now() + store_.options_.read_timeout;
  auto bytes = co_await chunk::read_segments(
      store_.chunks_, window.layout, window.piece.offset_bytes, window.piece.size_bytes, deadline);
  if (bytes || bytes.error().code != ErrorCode::NotFound) co_return std::move(bytes);
  // The object may also have been collected since its layout changed.
  fresh = co_await reader_.fresh_layout_of(window.piece, window.layout);
  if (!fresh && fresh.error().code != ErrorCode::Conflict) co_return fresh.error();
  co_return std::move(bytes);
}

// A chunk that is read from its first to its last byte is the one that was written, or its last
// bytes are not sent.
Result<void> Download::verify_chunk(const Window& window, const Segments& bytes) {
  if (window.piece.offset_bytes == 0) {
    is_verifying_ = true;
    crc64nvme_ = 0;
  }
  if (!is_verifying_) return {};
  for (const auto& segment : bytes) crc64nvme_ = digest::crc64nvme(segment.bytes, crc64nvme_);
  if (window.piece.offset_bytes + window.piece.size_bytes < window.piece.chunk_size_bytes)
    return {};
  is_verifying_ = false;
  if (crc64nvme_ == window.layout.crc64nvme) {
    if (verifier_) verifier_->add_chunk(crc64nvme_, window.piece.chunk_size_bytes);
    return {};
  }
  return make_error(ErrorCode::Corruption, "chunk checksum mismatch");
}

// What the checksums of the parts are is known before any of their bytes; that the bytes are theirs
// is found part by part.
Result<void> Download::verify_composite() const {
  const ObjectRecord& record = reader_.record();
  const bool is_composite = record.checksum.algorithm != ChecksumAlgorithm::none &&
                            record.checksum.type == ChecksumType::composite;
  if (!is_whole_ || !is_composite) return {};
  ObjectVerifier verifier{record.checksum};
  for (const ObjectPart& part : record.parts) verifier.add_bytes(as_bytes(part.checksum.value));
  return verifier.finish();
}

void Download::begin_part(const Window& window) {
  if (verifier_) return;
  const ObjectPart& part = reader_.record().parts[window.piece.part];
  const std::uint64_t begin = reader_.stored_begin(window.piece.part);
  const bool is_begun = window.piece.chunk_begin_bytes + window.piece.offset_bytes == begin;
  if (!is_begun || part.size_bytes > end_byte_ - begin ||
      !ObjectVerifier::is_of_use(part.checksum)) {
    return;
  }
  verifier_.emplace(part.checksum);
  verified_end_ = begin + part.size_bytes;
}

// Right chunks in the wrong places are found here.
Task<Result<void>> Download::verify_bytes(const Window& window, const Segments& bytes) {
  if (!verifier_) co_return Result<void>{};
  const ChunkedObjectReader::Piece& piece = window.piece;
  if (verifier_->needs_bytes()) {
    const auto work = [this, &bytes] {
      for (const auto& segment : bytes) verifier_->add_bytes(segment.bytes, segment.crc32);
    };
    if (verifier_->is_costly() && piece.size_bytes > store_.options_.inline_hash_bytes)
      co_await run_blocking(store_.env_.blocking, work);
    else
      work();
  }
  const std::uint64_t end = piece.chunk_begin_bytes + piece.offset_bytes + piece.size_bytes;
  if (end < verified_end_) co_return Result<void>{};
  Result<void> verified = verifier_->finish();
  verifier_.reset();
  co_return verified;
}

Task<Result<void>> Download::write(Window& window) {
  if (!window.bytes) window.bytes = co_await again(window);
  if (!window.bytes) co_return unreadable(window.bytes.error());
  Segments bytes = std::move(*window.bytes);
  if (is_slow_) keep_alone(window, bytes);
  unsent_.assign(std::make_move_iterator(bytes.begin()), std::make_move_iterator(bytes.end()));
  co_return co_await write_slices(window);
}

// `window.piece` is the slice that is being written.
Task<Result<void>> Download::write_slices(Window& window) {
  window.piece.size_bytes = 0;
  while (!unsent_.empty()) {
    Segments slice = take_slice(window);
    if (is_plaintext_) {
      begin_part(window);
      PREDA_CO_CHECK(verify_chunk(window, slice));
      PREDA_CO_CHECK(co_await verify_bytes(window, slice));
    }
    timer_ = store_.env_.clock.call_at(store_.env_.clock.now() + kSlowAfter,
                                       [this, &window] { look_at_client(&window); });
    std::vector<Buffer> buffers = chunk::buffers_of(std::move(slice));
    const Result<void> written = co_await sink_.write_all(std::move(buffers));
    store_.env_.clock.cancel(std::exchange(timer_, 0));
    if (!written) co_return written;
    if (is_slow_) note_pace(window.piece.size_bytes);
  }
  co_return Result<void>{};
}

Download::Segments Download::take_slice(Window& window) {
  ChunkedObjectReader::Piece& piece = window.piece;
  piece.offset_bytes += std::exchange(piece.size_bytes, 0);
  Segments slice;
  do {
    piece.size_bytes += unsent_.front().bytes.size();
    slice.push_back(std::move(unsent_.front()));
    unsent_.pop_front();
  } while (!unsent_.empty() && piece.size_bytes + unsent_.front().bytes.size() <= kSliceBytes);
  return slice;
}

void Download::look_at_client(Window* window) {
  timer_ = 0;
  if (store_.get_reserve_.is_short()) return give_back(*window);
  timer_ = store_.env_.clock.call_at(store_.env_.clock.now() + kSlowAfter,
                                     [this, window] { look_at_client(window); });
}

// All but the slice that the client is taking: the rest is fetched again when its turn comes.
void Download::give_back(Window& window) {
  unsent_.clear();
  next_byte_ = window.piece.chunk_begin_bytes + window.piece.offset_bytes + window.piece.size_bytes;
  while (windows_.size() > 1) {
    Window& ahead = *windows_.back();
    ahead.is_abandoned = true;
    if (ahead.has_reserve && !ahead.is_done) {
      ahead.reserve = std::move(reserve_);
      ahead.surplus = std::move(surplus_);
    }
    windows_.pop_back();
  }
  window.ahead.release();
  window.has_reserve = false;
  release_reserve();
  is_slow_ = true;
  paced_since_ = store_.env_.clock.now();
  paced_bytes_ = 0;
}

void Download::release_reserve() {
  reserve_.release();
  surplus_.release();
  reserve_bytes_ = surplus_bytes_ = 0;
  is_reserve_used_ = false;
}

// The segment for a slow client: what was fetched may lie in larger blocks, which go.
void Download::keep_alone(Window& window, Segments& bytes) {
  for (auto& segment : bytes) segment.bytes = Buffer::copy_of(segment.bytes.bytes());
  window.ahead.release();
  window.has_reserve = false;
  release_reserve();
}

void Download::note_pace(std::uint64_t sent_bytes) {
  paced_bytes_ += sent_bytes;
  if (paced_bytes_ < kPaceBytes) return;
  const Instant now = store_.env_.clock.now();
  is_slow_ = now - paced_since_ > kPaceTime;
  paced_since_ = now;
  paced_bytes_ = 0;
}

}  // namespace predastore::object
