#include "repair/jobs/damage_check.h"

namespace predastore::repair {

Task<Error> check_for_damage(meta::RepairService* meta, ChunkLayout layout, Error error,
                             Instant deadline) {
  if (error.code != ErrorCode::NotFound) co_return error;
  const auto current = co_await meta->get_layout(layout.object_id, layout.chunk_index, deadline);
  if (!current) co_return current.error();
  if (current->generation != layout.generation)
    co_return make_error(ErrorCode::Conflict, "the chunk was repaired or moved meanwhile");
  co_return make_error(ErrorCode::Corruption, "too many shards of a chunk are lost");
}

}  // namespace predastore::repair
