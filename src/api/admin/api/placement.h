#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

struct PlacementQuery {
  std::string key{};              // Required.
  std::string version_id{};       // The current version by default.
  std::uint64_t first_chunk = 0;  // Counted over all parts.
  std::uint32_t limit = 16;       // Chunks per page, from 1 to 64. The default is 16.
};
BOOST_DESCRIBE_STRUCT(PlacementQuery, (), (key, version_id, first_chunk, limit))

struct ShardPlacement {
  std::uint32_t index = 0;  // In the chunk; data shards come first.
  std::string role{};       // One of: data, parity.
  std::string node{};
  std::string zone{};
  std::optional<std::string> drive{};  // The path in the node's configuration, if known.
  // One of: ok, empty, missing, damaged, node_down, unknown. `empty`: the chunk is too short to
  // have bytes in this shard. `unknown`: the node is up, but did not report the shard.
  std::string state{};
};
BOOST_DESCRIBE_STRUCT(ShardPlacement, (), (index, role, node, zone, drive, state))

struct ChunkPlacement {
  std::uint64_t index = 0;  // Counted over all parts.
  std::uint32_t part = 0;   // 0 unless the object is from a multipart upload.
  std::uint64_t offset = 0;
  std::uint64_t size_bytes = 0;
  std::string rs{};                  // DATA+PARITY, such as 2+1.
  std::int64_t shards_to_spare = 0;  // Negative if the chunk is unreadable now.
  std::vector<ShardPlacement> shards{};
};
BOOST_DESCRIBE_STRUCT(ChunkPlacement, (),
                      (index, part, offset, size_bytes, rs, shards_to_spare, shards))

struct MetadataReplica {
  std::string node{};
  std::string zone{};
  std::string state{};  // One of: ok, node_down.
};
BOOST_DESCRIBE_STRUCT(MetadataReplica, (), (node, zone, state))

struct Placement {
  std::string bucket{};
  std::string key{};
  std::optional<std::string> version_id{};  // Absent if the bucket was never versioned.
  std::uint64_t size_bytes = 0;
  std::uint64_t inline_bytes = 0;  // Stored in the metadata instead of chunks.
  // The voters that store the object's record and its inline bytes.
  std::vector<MetadataReplica> metadata_replicas{};
  std::uint64_t chunk_count = 0;  // 0 for empty and inline objects.
  std::vector<ChunkPlacement> chunks{};
  std::optional<std::uint64_t> next_chunk{};  // The `first_chunk` of the next page.
};
BOOST_DESCRIBE_STRUCT(Placement, (),
                      (bucket, key, version_id, size_bytes, inline_bytes, metadata_replicas,
                       chunk_count, chunks, next_chunk))

inline constexpr Endpoint<PlacementQuery, Placement> kGetPlacement{"POST",
                                                                   "/v1/buckets/{name}/placement"};

}  // namespace predastore::admin::api
