#include "repair/jobs/class_transition.h"

#include <utility>

#include "model/storage_class.h"
#include "repair/jobs/part_mover.h"

namespace predastore::repair {

Task<Result<std::uint64_t>> transition_version(Environment env, meta::MetaService* meta,
                                               chunk::ChunkService* chunks,
                                               jobs::JobControl* control, Transition transition,
                                               PartCopyOptions copy) {
  if (!is_storage_class(transition.storage_class))
    co_return make_error(ErrorCode::InvalidArgument,
                         "unsupported storage class " + transition.storage_class);
  const ObjectRecord& listed = transition.version;
  meta::MoveParts owner;
  owner.bucket = transition.bucket;
  owner.key = transition.key;
  owner.version_id = listed.version_id;
  PartMover mover{env, PartMoverOptions{.copy = copy}, *meta, *chunks, *control, std::move(owner)};
  PREDA_CO_TRY(meta::ObjectAndLayouts found, co_await mover.fetch_version());
  if (found.record.etag != listed.etag || found.record.last_modified_ms != listed.last_modified_ms)
    co_return make_error(ErrorCode::Conflict, "the object was replaced");
  const std::string from = storage_class_of(found.record.headers);
  if (from == transition.storage_class) co_return std::uint64_t{0};
  PREDA_CO_CHECK(co_await mover.open(from, transition.storage_class));
  PREDA_CO_CHECK(co_await mover.move_version(std::move(found)));
  const std::optional change{meta::MoveParts::ClassChange{transition.storage_class, listed.etag,
                                                          listed.last_modified_ms,
                                                          transition.lifecycle_generation}};
  PREDA_CO_TRY(const std::uint64_t moved_bytes, co_await mover.finish(change));
  // A part that had overflowed to the new pool was skipped, but a conversion may have returned it.
  if (mover.has_pools() && moved_bytes < listed.size_bytes) (void)co_await mover.migrate_version();
  co_return moved_bytes;
}

}  // namespace predastore::repair
