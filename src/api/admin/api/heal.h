#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

struct RedundancyLevel {
  std::int64_t shards_to_spare = 0;  // Negative if the chunks are unreadable now.
  std::uint64_t chunks = 0;
};
BOOST_DESCRIBE_STRUCT(RedundancyLevel, (), (shards_to_spare, chunks))

struct DamagedChunk {
  std::string object_id{};
  // Absent for parts of uploads, and until the search finds the object. Each request continues the
  // search.
  std::optional<std::string> bucket{};
  std::optional<std::string> key{};
  std::optional<std::string> version_id{};  // Absent if the bucket was never versioned.
  std::uint64_t chunk = 0;                  // Combines `part` and `chunk_in_part`.
  std::uint64_t shards_good = 0;
  std::uint64_t shards_needed = 0;
  std::uint32_t part = 0;  // 0 unless the object is from a multipart upload.
  std::uint32_t chunk_in_part = 0;
};
BOOST_DESCRIBE_STRUCT(DamagedChunk, (),
                      (object_id, bucket, key, version_id, chunk, shards_good, shards_needed, part,
                       chunk_in_part))

struct HealingNode {
  std::string name{};
  std::uint64_t chunks_repaired = 0;  // Since the process started.
  std::uint64_t bytes_repaired = 0;
  std::uint64_t client_requests = 0;  // Data requests in flight or in the last second.
  std::uint64_t client_requests_late = 0;
};
BOOST_DESCRIBE_STRUCT(HealingNode, (),
                      (name, chunks_repaired, bytes_repaired, client_requests,
                       client_requests_late))

// A node that is comparing its drives with the metadata.
struct ShardScan {
  std::string node{};
  double percent = 0;
  std::uint64_t missing_shards = 0;  // Found so far.
};
BOOST_DESCRIBE_STRUCT(ShardScan, (), (node, percent, missing_shards))

struct Heal {
  // One of: idle, healing, waiting, paused, unknown. `waiting`: the remaining chunks wait for nodes
  // or are unrepairable. `unknown`: a leader has just been elected.
  std::string state{};
  double percent = 0;  // Of the bytes, including those that running scans are expected to find.
  std::uint64_t chunks_done = 0;
  std::uint64_t chunks_left = 0;
  std::uint64_t chunks_waiting = 0;       // Remaining chunks that wait for a node or a retry.
  std::uint64_t chunks_unrepairable = 0;  // Remaining chunks with too few intact shards.
  std::uint64_t bytes_done = 0;
  std::uint64_t bytes_left = 0;
  std::uint64_t bytes_per_second = 0;        // Over the last few seconds.
  std::uint64_t limit_bytes_per_second = 0;  // 0 is unlimited.
  double elapsed_seconds = 0;
  std::optional<double> seconds_left{};          // Absent while there is no progress.
  std::vector<RedundancyLevel> by_redundancy{};  // The remaining chunks.
  std::vector<DamagedChunk> damaged{};           // The first 100 unrepairable chunks.
  std::vector<HealingNode> nodes{};
  std::uint64_t chunks_acknowledged = 0;  // Unrepairable, and not counted in `chunks_left`.
  std::vector<ShardScan> scans{};
  std::optional<std::string> next_step{};  // For the unrepairable chunks, as in the status.
};
BOOST_DESCRIBE_STRUCT(Heal, (),
                      (state, percent, chunks_done, chunks_left, chunks_waiting,
                       chunks_unrepairable, bytes_done, bytes_left, bytes_per_second,
                       limit_bytes_per_second, elapsed_seconds, seconds_left, by_redundancy,
                       damaged, nodes, chunks_acknowledged, scans, next_step))

struct ListLostObjects {
  std::string cursor{};  // From the previous page. Valid on every node, and after restarts.
};
BOOST_DESCRIBE_STRUCT(ListLostObjects, (), (cursor))

struct LostObject {
  std::string bucket{};
  std::string key{};
  std::optional<std::string> version_id{};  // Absent if the bucket was never versioned.
  std::optional<std::string> upload_id{};   // Of an incomplete multipart upload.
  bool current = false;
  std::uint64_t size_bytes = 0;
  // One of: lost, suspected, unavailable. `suspected`: repair has not examined all damaged chunks
  // yet. `unavailable`: a node or drive is offline, and may have intact shards.
  std::string state{};
};
BOOST_DESCRIBE_STRUCT(LostObject, (),
                      (bucket, key, version_id, upload_id, current, size_bytes, state))

struct LostObjects {
  std::vector<LostObject> objects{};
  std::optional<std::string> cursor{};  // Absent on the last page.
  std::uint64_t versions_scanned = 0;
  std::vector<ShardScan> scans{};  // These may find further losses.
  // A node or drive is offline or being removed, so unlisted objects may be unreadable too.
  bool storage_offline = false;
  std::optional<std::string> next_step{};  // For the listed objects, as in the status.
};
BOOST_DESCRIBE_STRUCT(LostObjects, (),
                      (objects, cursor, versions_scanned, scans, storage_offline, next_step))

inline constexpr Endpoint<Empty, Heal> kGetHeal{"GET", "/v1/heal"};
inline constexpr Endpoint<ListLostObjects, LostObjects> kListLostObjects{"POST",
                                                                         "/v1/lost-objects"};
inline constexpr Endpoint<Empty, Heal> kChangeHeal{"POST", "/v1/heal/{verb}",
                                                   "start/pause/resume/acknowledge"};

}  // namespace predastore::admin::api
