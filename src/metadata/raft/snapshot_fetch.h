#pragma once

#include <functional>
#include <optional>
#include <string>

#include "env/environment.h"
#include "env/periodic_task.h"
#include "raft/replica.h"
#include "raft/snapshot_messages.h"
#include "rpc/rpc.h"

namespace predastore::raft {

struct FetchedSnapshot {
  Snapshot snapshot;
  std::string directory;  // its files, all of them durable
  std::uint64_t id = 0;   // of its manifest
};

// Fetches a snapshot from another replica onto the disk, one piece after the other. What is there
// of the same snapshot from before, perhaps of an earlier life, is not fetched again: whole files.
// On one loop, one fetch at a time.
class SnapshotFetch {
 public:
  // Told which snapshot is being fetched, before its first piece is.
  using OnBegin = std::function<void(const SnapshotManifest& manifest)>;

  // `directory` is its own.
  SnapshotFetch(Environment env, const ReplicaOptions& options, std::string directory,
                rpc::Client& client, OnBegin on_begin);

  // Of an entry not before `index_min`. NotFound: the other one has given this snapshot up; begin
  // anew. Cancelled after stop().
  Task<Result<FetchedSnapshot>> run(NodeId from, std::uint64_t index_min);
  // Why the last run() has not started its transfer, if the reason was space.
  struct Shortage {
    Snapshot snapshot;
    std::uint64_t bytes = 0;
  };
  const std::optional<Shortage>& shortage() const { return shortage_; }
  // Succeeds only if the node has an intact state that has reached `index_min`.
  Task<Result<SnapshotManifest>> manifest(NodeId from, std::uint64_t index_min);
  // The node that still offers the snapshot whose transfer a restart has interrupted.
  Task<std::optional<NodeId>> find_source(NodeId self);
  // What was fetched is of no use any more.
  Task<Result<void>> discard();
  // Discards a damaged snapshot, and tells its source.
  Task<void> reject(NodeId from, std::uint64_t id);
  void stop() { stop_.stop(); }
  std::uint64_t fetched_bytes() const { return fetched_bytes_; }  // by all runs

 private:
  Task<Result<void>> prepare(SnapshotManifest manifest);
  Task<Result<void>> fetch_file(NodeId from, const SnapshotManifest* manifest, std::uint32_t file);
  Task<Result<void>> check_space(const SnapshotManifest* manifest);
  Task<Result<bool>> has_file(SnapshotFile file);
  Task<Result<Buffer>> fetch_piece(NodeId from, SnapshotRequest request);
  Task<Result<void>> keep_pace(std::size_t size_bytes);

  Environment env_;
  std::uint64_t group_;
  std::uint32_t piece_bytes_max_;
  std::uint32_t piece_bytes_;  // follows the speed of the link
  std::uint64_t bytes_per_second_;
  std::string directory_;
  rpc::Client& client_;
  OnBegin on_begin_;
  Instant next_at_{};
  std::uint64_t fetched_bytes_ = 0;
  std::optional<Shortage> shortage_;
  StopSignal stop_;
};

}  // namespace predastore::raft
