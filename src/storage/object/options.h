#pragma once

#include <cstddef>
#include <functional>

#include "env/clock.h"
#include "model/limits.h"

namespace predastore::object {

struct ObjectOptions {
  std::size_t chunk_size_bytes = kChunkSizeBytes;  // of what is written; recorded with each object

  // Memory of all uploads (stripes with their parity, from the first byte until every store has
  // taken its part) and of all downloads. A running upload waits for budget_timeout, from which the
  // timeouts of downloads derive. A new upload waits for admission_timeout, and only if fewer than
  // admission_waiting_max others do.
  std::uint64_t put_budget_bytes = 256 * 1024 * 1024;
  std::uint64_t get_reserve_bytes = 128 * 1024 * 1024;  // one window for each download
  std::uint64_t get_ahead_bytes = 128 * 1024 * 1024;    // what downloads read ahead of that
  // The part of both that may be in flight for downloads whose path has not proved fast.
  std::uint64_t get_unproven_bytes = std::uint64_t{64} << 20U;
  Duration budget_timeout = 20s;
  Duration admission_timeout = 2s;
  std::size_t admission_waiting_max = 64;

  std::size_t finishing_chunks_max = 2;  // of one upload: made durable while the next is read
  std::size_t hash_backlog_max = 32;     // stripes of one upload that are not hashed yet
  std::size_t hash_batches_max = 1;      // of several uploads each, hashed at the same time
  // Bodies below this are hashed on the loop; others beside it.
  std::size_t inline_hash_bytes = 64 * 1024;

  std::size_t read_window_bytes = 1024 * 1024;  // what one step of a download fetches
  std::size_t read_windows_max = 8;             // of one download at a time
  std::size_t layout_page_chunks = 64;          // layouts asked for at a time

  Duration meta_timeout = 15s;
  Duration read_timeout = 30s;  // of one window
  // Of downloads that take longer than this, it is looked so often whether their object is still
  // there. At most a third of a write epoch, for garbage waits for some of those.
  Duration read_watch_interval = 20s;

  // While this returns false, small objects are stored as shards. Any thread; may be empty.
  std::function<bool()> may_store_inline{};
};

}  // namespace predastore::object
