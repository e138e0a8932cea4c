#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "chunk/chunk_service.h"

namespace predastore::chunk {

// The requested bytes of one data segment.
struct ReadSegment {
  Buffer bytes;
  // Of `bytes`, verified when they were fetched. None if they were decompressed, decoded from
  // parity, or are only a part of the segment.
  std::optional<std::uint32_t> crc32;
};

// As ChunkService::read, with the checksums that are already known.
Task<Result<std::vector<ReadSegment>>> read_segments(ChunkService& service, ChunkLayout layout,
                                                     std::uint64_t offset_bytes,
                                                     std::uint64_t size_bytes, Instant deadline);

std::vector<Buffer> buffers_of(std::vector<ReadSegment> segments);

}  // namespace predastore::chunk
