#pragma once

#include <string>

#include "base/buffer.h"
#include "base/result.h"
#include "chunk/chunk_service.h"
#include "digest/md5_lanes.h"

namespace predastore::repair {

// Requests that a node rewrites one chunk of `source` as `target`, which has the same chunk index.
struct CopyOrder {
  ObjectId source;
  chunk::ChunkTarget target;  // already placed
  digest::Md5Stream md5;      // of the preceding chunks of the part
};

struct CopiedChunk {
  ChunkLayout layout;     // durable, but not yet in the metadata
  digest::Md5Stream md5;  // of the part, up to the end of this chunk
};

// Pools are not sent, because they follow from the ring epochs.
// The formats are in docs/internals/formats/node_messages.md. Decoding fails with Corruption.
std::string encode_copy_order(const CopyOrder& order);
Result<CopyOrder> decode_copy_order(ByteSpan bytes);
std::string encode_copied_chunk(const CopiedChunk& copied);
Result<CopiedChunk> decode_copied_chunk(ByteSpan bytes);

}  // namespace predastore::repair
