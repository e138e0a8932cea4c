#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "env/environment.h"
#include "env/periodic_task.h"
#include "meta/meta_service.h"
#include "meta/settings.h"
#include "repair/maintenance/own_shards.h"
#include "repair/pass_position.h"

namespace predastore::repair {

struct AdoptOptions {
  NodeId self;
  std::vector<NodeRecord> configured_nodes{};  // includes this node
  Duration retry_interval = 2s;
  // Then a place whose node does not answer counts as lost.
  Duration wait_for_nodes = 10min;
  Duration call_timeout = 10s;
  std::size_t page_size = 1000;  // shards of one look; at most meta::kLayoutsOfMax
};

// What a node has found on its drives after the metadata was restored from a backup.
struct AdoptResult {
  std::uint64_t adopted = 0;         // shards that a layout names now
  std::uint64_t unnamed_chunks = 0;  // written since the backup; each is counted by one node
  std::uint64_t unnamed_bytes = 0;   // of all shards here without a name
  friend bool operator==(const AdoptResult&, const AdoptResult&) = default;
  std::string encode() const;
  static std::optional<AdoptResult> decode(std::string_view text);
};
inline constexpr meta::Setting<AdoptResult> kAdoptionResult{meta::settings::kAdoptionResultName};

// By node: the removed node whose drives it has taken. Cleared once it has scanned them.
inline constexpr meta::Setting<std::string> kReturnedNode{meta::settings::kReturnedNodeName};

// After the metadata was restored, layouts name places as they were when the backup was made, while
// repairs and moves have put shards elsewhere since. Each node looks once through its drives: a
// shard of a chunk that the metadata know, whose layout names a place where the shard is not, is
// named from then on. That is safe because all shards of a role of a chunk have the same content:
// an ObjectID is never written twice. Then, when all nodes have done so, every node reconciles.
// Parts that a migration has rewritten since the backup are relinked first (relinker.h).
//
// A node that has taken the drives of a removed one (kReturnedNode) does the same, for shards
// that no current node has. Nothing may be swept from its drives before is_done().
// Else it does nothing. On one loop.
class Adopter : public StopSignal {
 public:
  // `meta`, `own` and `all` outlive this.
  Adopter(Environment env, AdoptOptions options, meta::MetaService& meta, OwnShards& own,
          shard::ShardService& all);

  Task<void> run();  // until it is done, or stop()
  bool is_done() const { return is_done_; }
  // Of the running scan, for the operator. Empty between scans, and during the first page.
  const std::string& progress() const { return progress_; }

 private:
  Task<Result<bool>> is_wanted();
  Task<Result<void>> register_self();
  Task<Result<void>> load_position();
  Task<void> relink();
  Task<ChunkLayout> with_own_drives(ChunkLayout layout, Instant deadline);
  Task<Result<void>> finish(AdoptResult result);
  bool is_late() const { return env_.clock.now() >= late_at_; }
  // False: something is away, or has changed meanwhile.
  Task<Result<bool>> look_through(AdoptResult* result);
  Task<Result<bool>> look_at(std::vector<shard::ShardInfo> page, AdoptResult* result);
  Task<Result<bool>> look_at_one(shard::ShardInfo info, AdoptResult* result);
  Task<Result<void>> report(AdoptResult result);

  Environment env_;
  AdoptOptions options_;
  meta::MetaService& meta_;
  OwnShards& own_;
  shard::ShardService& all_;
  std::string setting_id_;
  PassPosition position_;
  PassRecord scanned_;  // nothing up to its cursor remains to be adopted
  std::string progress_;
  Instant late_at_;
  Instant relink_at_{};
  bool is_relinked_ = false;
  bool is_done_ = false;
  bool has_returned_ = false;  // the drives, from a removed node
};

}  // namespace predastore::repair
