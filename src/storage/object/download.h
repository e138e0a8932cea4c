#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "object/chunked_object_store.h"
#include "object/long_reads.h"
#include "object/object_verifier.h"
#include "object/read_ahead.h"
#include "object/window_sizes.h"

namespace predastore::object {

// A reader of one object as it was when get() read it. Layouts come by the page. It goes on when
// the object is replaced, deleted or brought elsewhere, for as long as there is something left to
// read.
//
// Ranges count plaintext. Pieces and Download count stored bytes, which are more if the object is
// encrypted.
class ChunkedObjectReader final : public ObjectReader {
 public:
  // `store` outlives this.
  ChunkedObjectReader(ChunkedObjectStore& store, std::string bucket, std::string key,
                      meta::ObjectAndLayouts found);
  const ObjectRecord& record() const override { return subject_->record; }
  std::uint64_t begin_of(PartNumber number) const override;
  std::uint64_t stored_begin(std::size_t part) const { return stored_begins_[part]; }
  Result<void> unlock(crypto::Secret data_key) override;
  Task<Result<void>> send(ByteRange range, BodySink& sink) override;

  // A stretch of the object that lies in one chunk.
  struct Piece {
    std::size_t part = 0;
    std::uint64_t chunk_number = 0;       // in the part
    std::uint64_t chunk_begin_bytes = 0;  // in the object
    std::uint64_t chunk_size_bytes = 0;
    std::uint64_t offset_bytes = 0;  // in the chunk
    std::uint64_t size_bytes = 0;
  };
  // The piece that begins at this byte and ends before `end_bytes`: at most one window, at most to
  // the end of the chunk, and to a boundary of stripes if it does not end before.
  Result<Piece> piece_at(std::uint64_t first_byte, std::uint64_t end_bytes) const;
  Task<Result<ChunkLayout>> layout_of(Piece piece);
  // At a new read point, after `old` did not do, wherever the chunk is now. Conflict: it has not
  // changed. Unavailable: it is no more, or its object was replaced and it may be collected.
  Task<Result<ChunkLayout>> fresh_layout_of(Piece piece, ChunkLayout old);

 private:
  using Key = std::pair<ObjectId, ChunkIndex>;

  Key key_of(const Piece& piece) const;
  Result<ChunkLayout> checked(const Piece& piece, ChunkLayout layout) const;
  void keep(std::vector<ChunkLayout> layouts);
  Task<Result<void>> send_inline(ByteRange range, BodySink& sink);
  Task<Result<void>> send_decrypted(ByteRange range, BodySink& sink);
  Task<Result<void>> send_chunks(ByteRange stored, BodySink& sink);
  Task<Result<void>> find_layouts(Piece piece, std::uint64_t chunk_count);
  Task<Result<void>> find_released(Piece piece, std::uint64_t chunk_count);

  ChunkedObjectStore& store_;
  std::shared_ptr<ReadSubject> subject_;
  std::vector<std::uint64_t> part_begins_;  // in the object
  // The same plus the tags of the preceding parts of record(), which may lack some parts.
  std::vector<std::uint64_t> stored_begins_;
  crypto::Secret data_key_;
  std::map<Key, ChunkLayout> layouts_;  // of one page or two
  Buffer inline_bytes_;                 // all of an inline object
  bool is_released_ = false;            // the object was replaced or deleted
};

// One send(): pieces are fetched side by side within the budgets and written in order. The next one
// to be written always has memory, the reserve; what is read ahead of it takes only what is free.
// Large windows and slices are charged to the read-ahead budget, for which no request waits.
class Download {
 public:
  Download(ChunkedObjectStore& store, ChunkedObjectReader& reader, ByteRange range, BodySink& sink);
  ~Download() { store_.env_.clock.cancel(timer_); }
  Download(const Download&) = delete;
  Download& operator=(const Download&) = delete;
  Task<Result<void>> run();

 private:
  using Segments = std::vector<chunk::ReadSegment>;
  struct Window {
    explicit Window(Clock& clock) : changed(clock) {}
    ChunkedObjectReader::Piece piece;
    ChunkLayout layout;
    Result<Segments> bytes = make_error(ErrorCode::Internal);
    bool is_done = false;
    bool is_abandoned = false;
    SemaphoreHold ahead;
    bool is_large = false;
    bool has_reserve = false;
    SemaphoreHold reserve;  // of a window that was given back while it was fetched
    SemaphoreHold surplus;
    Signal changed;
  };

  std::uint64_t memory_of(const ChunkedObjectReader::Piece& piece, RsConfig rs) const;
  void share_reserve();
  bool try_acquire_reserve(std::uint64_t bytes, RsConfig rs);
  Task<Result<void>> acquire_reserve(std::uint64_t bytes);
  std::optional<SemaphoreHold> try_acquire_large_step(std::uint64_t bytes);
  bool is_reading_cache() const;
  bool wants_small_window() const;
  bool try_enlarge(Window& window, const WindowSizes& sizes);
  bool try_charge(Window& window);
  Task<Result<void>> fill();
  Task<Result<void>> wait_for(Window& window);
  Task<Result<void>> write(Window& window);
  Task<Result<void>> write_slices(Window& window);
  Segments take_slice(Window& window, std::size_t max_bytes);
  void look_at_client(Window* window);
  void give_back(Window& window);
  void release_reserve();
  void keep_alone(Window& window, Segments& bytes);
  void note_pace(std::uint64_t sent_bytes);
  Result<void> verify_chunk(const Window& window, const Segments& bytes);
  // Of an object whose checksum is that of the checksums of its parts.
  Result<void> verify_composite() const;
  void begin_part(const Window& window);
  // Before the last bytes of what is verified are sent.
  Task<Result<void>> verify_bytes(const Window& window, const Segments& bytes);
  bool is_path_fast() const { return has_written_ && !read_ahead_.is_path_slow(); }
  // Waits for `queue_bytes` of the budget `get_unproven`, before the fetch's timeout starts.
  static Task<void> fetch(ChunkedObjectStore& store, std::shared_ptr<Window> window,
                          std::uint64_t queue_bytes);
  Task<Result<Segments>> again(Window& window);

  ChunkedObjectStore& store_;
  ChunkedObjectReader& reader_;
  BodySink& sink_;
  TransferMemory::OfPool* memory_ = nullptr;  // of the pool of the first chunk
  std::uint64_t next_byte_;
  std::uint64_t end_byte_;
  ReadAhead read_ahead_;
  std::deque<std::shared_ptr<Window>> windows_;
  std::deque<chunk::ReadSegment>
      unsent_;  // of the first window, behind the slice that is being written
  // The client takes its bytes slowly, and others needed the memory: it gets a segment at a time,
  // which counts only while it is fetched.
  bool is_slow_ = false;
  bool keeps_up_ = true;  // the client, with the last slice
  bool has_written_ = false;
  bool was_fetch_immediate_ = false;  // the last one
  Instant paced_since_{};
  std::uint64_t paced_bytes_ = 0;
  Clock::TimerId timer_ = 0;
  SemaphoreHold reserve_;
  Instant reserved_at_{};
  SemaphoreHold surplus_;            // of the reserve, beyond a stripe
  std::uint64_t reserve_bytes_ = 0;  // of both
  std::uint64_t surplus_bytes_ = 0;
  bool is_reserve_used_ = false;
  bool is_admitted_ = false;  // it has had memory before
  // Of the chunk that is being written, as long as it was written from its first byte.
  bool is_verifying_ = false;
  std::uint64_t crc64nvme_ = 0;
  bool is_plaintext_ = true;  // else the sink authenticates the bytes, and no checksum is needed
  bool is_whole_ = false;     // all of the object is read
  // Of the object when all of it is read and its checksum is of its bytes; else of the part that is
  // being written, if it is read from its first to its last byte.
  std::optional<ObjectVerifier> verifier_;
  std::uint64_t verified_end_ = 0;  // in the object: the byte behind what it verifies
};

}  // namespace predastore::object
