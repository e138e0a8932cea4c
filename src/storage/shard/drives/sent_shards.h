#pragma once

#include <list>
#include <map>
#include <memory>
#include <utility>

#include "model/ids.h"
#include "model/role_set.h"

namespace predastore::shard {

// The shards that are on their way to drives of this node. The index of a drive does not have them
// yet, so without this two roles of a chunk that begin together could meet on one drive. On the
// loop of the DriveSet.
class SentShards {
 public:
  // While it lives, the drive counts as one that has the shard. It may outlive this object.
  using Hold = std::shared_ptr<void>;

  // Null: the drive is being sent a shard that has to be apart from this one.
  Hold take(const ShardKey& key, RoleSet apart, const DriveId& drive);
  bool is_any_sent_to(const DriveId& drive) const;

 private:
  struct Sent {
    ShardRole role;
    RoleSet apart;
    DriveId drive;
  };
  using Chunk = std::pair<ObjectId, ChunkIndex>;
  using Chunks = std::map<Chunk, std::list<Sent>>;
  std::shared_ptr<Chunks> chunks_ = std::make_shared<Chunks>();
};

}  // namespace predastore::shard
