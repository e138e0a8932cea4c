#include "shard/shard_service.h"

namespace predastore::shard {

Task<Result<std::vector<Segment>>> ShardService::fetch_relayed(NodeId /*node*/, PooledKey /*key*/,
                                                               WriteId /*write_id*/,
                                                               SegmentIndex /*first*/,
                                                               std::uint16_t /*count*/,
                                                               Instant /*deadline*/) {
  co_return make_error(ErrorCode::Unavailable, "this shard service has no relay nodes");
}

}  // namespace predastore::shard
