#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "meta/client/client.h"
#include "model/layout.h"

// Layouts do not name their objects, so finding the owner of a chunk takes a scan of its bucket.
namespace predastore::meta {

struct OwnerQuery {
  std::set<ObjectId> ids;
  // Also finds the owners of queued chunks with fewer than K shards that are neither missing nor
  // reported as damaged.
  bool includes_lost = false;
  std::string cursor;  // valid on every node, and after a restart
  std::uint32_t rows_max = 20'000;
};

// A version, or an incomplete multipart upload.
struct ChunkOwner {
  std::string bucket;
  std::string key;
  std::string version_id;  // empty if the bucket was never versioned
  RetainedId retained_id;
  std::string upload_id;
  bool is_current = false;
  std::uint64_t size_bytes = 0;
  std::vector<ObjectId> ids;  // those of the query that it owns
};

struct OwnerPage {
  std::vector<ChunkOwner> owners;
  std::string cursor;  // empty at the end
  std::uint64_t rows_read = 0;
};

// The scan can miss an object that is renamed meanwhile.
Task<Result<OwnerPage>> fetch_owners(Client* client, OwnerQuery query, Instant deadline);

}  // namespace predastore::meta
