#include "repair/jobs/part_mover.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "chunk/new_object_id.h"
#include "repair/jobs/migrated_id.h"

namespace predastore::repair {

Task<Result<std::vector<ChunkLayout>>> fetch_part_layouts(meta::MetaService* meta, ObjectPart part,
                                                          const std::vector<ChunkLayout>* known,
                                                          Instant deadline) {
  std::vector<ChunkLayout> layouts;
  ChunkIndex index{std::uint32_t{part.part_number.value()} << 16};
  for (std::uint64_t number = 0; number < part.chunk_count(); ++number) {
    const auto found = std::ranges::lower_bound(*known, index, {}, &ChunkLayout::chunk_index);
    if (found != known->end() && found->chunk_index == index &&
        found->object_id == part.object_id) {
      layouts.push_back(*found);
    } else {
      PREDA_CO_TRY(ChunkLayout layout, co_await meta->get_layout(part.object_id, index, deadline));
      layouts.push_back(std::move(layout));
    }
    index = next(index);
  }
  co_return layouts;
}

Task<Result<meta::ObjectAndLayouts>> PartMover::fetch_version() {
  return meta_.get_object(command_.bucket, command_.key, 0,
                          std::numeric_limits<std::uint64_t>::max(), call_deadline(),
                          command_.version_id);
}

Task<Result<void>> PartMover::open(std::string from, std::string to) {
  PREDA_CO_TRY(const meta::WriteContext context,
               co_await meta_.write_context(command_.bucket, call_deadline()));
  storage_class_ = std::move(to);
  context_ = meta::in_storage_class(context, storage_class_);
  recompresses_ = meta::in_storage_class(context, from).compression != context_.compression;
  co_return Result<void>{};
}

Task<Result<void>> PartMover::move_version(meta::ObjectAndLayouts version) {
  for (const ObjectPart& part : version.record.parts) {
    if (part.is_inline()) {  // the only part
      Buffer bytes = Buffer::take(std::move(version.inline_bytes));
      co_return co_await move_inline(part, std::move(bytes));
    }
    PREDA_CO_CHECK(co_await move_part(part, &version.layouts));
  }
  co_return Result<void>{};
}

Task<Result<void>> PartMover::move_part(ObjectPart part, const std::vector<ChunkLayout>* known) {
  PREDA_CO_TRY(std::vector<ChunkLayout> layouts,
               co_await fetch_part_layouts(&meta_, part, known, call_deadline()));
  const bool recompresses = recompresses_ && !part.is_encrypted();
  const auto is_outdated = [this, recompresses](const ChunkLayout& layout) {
    return recompresses || layout.rs != context_.bucket.rs;
  };
  if (std::ranges::none_of(layouts, is_outdated)) co_return Result<void>{};
  PartTarget target = new_target();
  target.object_id = migrated_id(part.object_id, context_.bucket, target.object_id);
  const meta::MoveParts::Move move{part.object_id, target.object_id, 0};
  const std::uint64_t size_bytes = part.size_bytes;
  PartCopy copy{env_, options_.copy, chunks_, control_, std::move(target)};
  PREDA_CO_TRY(std::vector<ChunkLayout> copied,
               co_await copy.run(std::move(part), std::move(layouts)));
  co_return co_await add_move(move, size_bytes, std::move(copied));
}

// Inline data moves into a chunk only if it exceeds the limit of its class, which is 0 if the
// scheme tolerates more failures than the voters do.
Task<Result<void>> PartMover::move_inline(ObjectPart part, Buffer bytes) {
  if (part.stored_size_bytes() <= context_.inline_max_bytes) co_return Result<void>{};
  if (bytes.size() != part.stored_size_bytes())
    co_return make_error(ErrorCode::Conflict, "the object has changed");
  PartTarget target = new_target();
  const meta::MoveParts::Move move{part.object_id, target.object_id,
                                   static_cast<std::uint32_t>(kChunkSizeBytes)};
  const std::uint64_t size_bytes = part.size_bytes;
  PartCopy copy{env_, options_.copy, chunks_, control_, std::move(target)};
  PREDA_CO_TRY(std::vector<ChunkLayout> copied,
               co_await copy.run_inline(std::move(part), std::move(bytes)));
  co_return co_await add_move(move, size_bytes, std::move(copied));
}

PartTarget PartMover::new_target() {
  return {command_.bucket, command_.key, context_,
          chunk::new_object_id(env_, context_.feature_level, context_.bucket, command_.key)};
}

Task<Result<void>> PartMover::add_move(meta::MoveParts::Move move, std::uint64_t size_bytes,
                                       std::vector<ChunkLayout> copied) {
  command_.moves.push_back(move);
  std::ranges::move(copied, std::back_inserter(command_.layouts));
  moved_bytes_ += size_bytes;
  if (command_.layouts.size() < options_.batch_layouts) co_return Result<void>{};
  PREDA_CO_CHECK(co_await commit());
  PREDA_CO_TRY(meta::WriteContext context,
               co_await meta_.write_context(command_.bucket, call_deadline()));
  context_ = meta::in_storage_class(std::move(context), storage_class_);
  co_return Result<void>{};
}

Task<Result<std::uint64_t>> PartMover::finish(std::optional<meta::MoveParts::ClassChange> change) {
  command_.class_change = std::move(change);
  if (command_.class_change || !command_.moves.empty()) {
    PREDA_CO_CHECK(co_await commit());
  }
  co_return moved_bytes_;
}

Task<Result<void>> PartMover::commit() {
  meta::MoveParts command = command_;
  command.incarnation = context_.bucket.incarnation;
  command.write_epoch = context_.write_epoch;
  command_.moves.clear();
  command_.layouts.clear();
  return meta_.move_parts(std::move(command), call_deadline());
}

}  // namespace predastore::repair
