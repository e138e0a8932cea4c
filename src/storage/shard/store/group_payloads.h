#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "base/buffer.h"
#include "base/cold_copy.h"
#include "segment/record.h"

namespace predastore::shard {

// The segments of one group and their places in its buffer. A drive thread has exclusive use of
// this during the write.
struct GroupPayloads {
  struct Payload {
    std::size_t position = 0;  // in the group
    segment::RecordHeader header;
    Buffer source;
    MutableByteSpan target;
  };

  // Verifies each copy while it is in the CPU cache, which also covers the time that the segment
  // was queued. Releases the sources if all are intact.
  Result<void> copy() {
    for (const Payload& payload : payloads) {
      copy_cold(payload.target, payload.source);
      if (segment::is_payload_good(payload.header, payload.target)) continue;
      damaged_position = payload.position;
      return make_error(ErrorCode::Corruption, "checksum mismatch in a received segment");
    }
    payloads.clear();
    return {};
  }

  std::vector<Payload> payloads;
  std::optional<std::size_t> damaged_position;
};

}  // namespace predastore::shard
