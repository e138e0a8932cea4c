#pragma once

#include <string>
#include <string_view>

#include "base/codec.h"
#include "model/ids.h"

namespace predastore {

// An entry of a node's log of new shards (docs/internals/drive_marks.md).
struct NewShard {
  // object id:32 chunk index:4 role:1 write id:8
  static constexpr std::size_t kSizeBytes = 45;

  ShardKey key;
  WriteId write_id;

  std::string encode() const {
    Encoder out;
    out.raw(key.object_id.span()).be(key.chunk_index.value()).be(key.role.value());
    out.be(write_id.value());
    return std::move(out).take();
  }
  static NewShard decode(std::string_view entry) {
    PREDA_ASSERT(entry.size() == kSizeBytes);
    Decoder in{as_bytes(entry)};
    NewShard shard;
    shard.key.object_id = ObjectId::from(in.raw(sizeof(ObjectId)));
    shard.key.chunk_index = ChunkIndex{in.be<std::uint32_t>()};
    shard.key.role = ShardRole{in.be<std::uint8_t>()};
    shard.write_id = WriteId{in.be<std::uint64_t>()};
    return shard;
  }
};

}  // namespace predastore
