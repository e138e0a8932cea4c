#include "chunk/overflow_writer.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/overload.h"

namespace predastore::chunk {
namespace {

ring::Space space_within_zones(const NodeHealth& health, const ChunkTarget& target) {
  std::vector<ring::Candidate> candidates;
  for (std::size_t i = 0; i < target.candidates.size(); ++i) {
    const NodeId node = target.candidates[i];
    candidates.push_back({node, target.zones[i], health.space_of(node)});
  }
  for (const ring::Space space : {ring::Space::ample, ring::Space::reserved}) {
    if (ring::places_within_zones(candidates, target.rs, space) >= target.rs.width()) return space;
  }
  return ring::Space::none;
}

// The space of the fullest node that the chunk needs. A node that is down is not full.
ring::Space space_for(const NodeHealth& health, const ChunkTarget& target) {
  if (health.is_calm() || target.candidates.size() < target.rs.width()) return ring::Space::ample;
  if (target.has_strict_zones && !target.zones.empty()) return space_within_zones(health, target);
  std::vector<ring::Space> spaces;
  for (const NodeId node : target.candidates) spaces.push_back(health.space_of(node));
  std::ranges::sort(spaces);
  return spaces[target.rs.width() - 1U];
}

bool can_take(const NodeHealth& health, const ChunkTarget& target) {
  std::map<NodeId, std::uint32_t> drives;
  std::size_t working = 0;
  for (const NodeId node : target.candidates) {
    if (++drives[node] <= health.working_drives(node) && health.is_good(node, NodeUse::write))
      ++working;
  }
  return working >= target.rs.data_shards && space_for(health, target) != ring::Space::none;
}

}  // namespace

Result<void> OverflowWriter::open(ChunkTarget target) {
  if (caller_stripe_bytes_ == 0) caller_stripe_bytes_ = stripe_size_bytes(target.rs);
  while (!overflow_.targets.empty() && should_skip(target)) target = pop_target();
  pool_ = target.pool;
  stripe_bytes_ = stripe_size_bytes(target.rs);
  PREDA_TRY(writer_, service_.create(std::move(target)));
  return {};
}

bool OverflowWriter::should_skip(const ChunkTarget& target) const {
  const NodeHealth& health = service_.health(target.pool);
  const ring::Space space = space_for(health, target);
  if (space == ring::Space::none) return true;
  const bool may_be_full = space != ring::Space::ample || health.has_overflowed_recently();
  return may_be_full && !overflow_.memory && has_usable_overflow();
}

bool OverflowWriter::has_usable_overflow() const {
  return std::ranges::any_of(overflow_.targets, [this](const ChunkTarget& target) {
    return can_take(service_.health(target.pool), target);
  });
}

ChunkTarget OverflowWriter::pop_target() {
  ChunkTarget target = std::move(overflow_.targets.front());
  overflow_.targets.erase(overflow_.targets.begin());
  return target;
}

Task<Result<void>> OverflowWriter::write(Buffer bytes, Hold hold) {
  size_bytes_ += bytes.size();
  // Uploads could deadlock if each kept the memory of a partial stripe while it waited for more.
  if (stripe_bytes_ > caller_stripe_bytes_ && bytes.size() == caller_stripe_bytes_ &&
      size_bytes_ % stripe_bytes_ != 0)
    hold.reset();
  if (overflow_.targets.empty()) return writer_->write(std::move(bytes), std::move(hold));
  return write_or_overflow(std::move(bytes), std::move(hold));
}

Task<Result<ChunkLayout>> OverflowWriter::finish() {
  if (overflow_.targets.empty()) return writer_->finish();
  return finish_or_overflow();
}

Task<Result<void>> OverflowWriter::write_or_overflow(Buffer bytes, Hold hold) {
  if (overflow_.memory) kept_.push_back(bytes);
  const Result<void> written = co_await writer_->write(std::move(bytes), std::move(hold));
  if (written) co_return written;
  co_return co_await recover(written.error());
}

Task<Result<ChunkLayout>> OverflowWriter::finish_or_overflow() {
  for (;;) {
    Result<ChunkLayout> layout = co_await writer_->finish();
    if (layout) co_return layout;
    PREDA_CO_CHECK(co_await recover(layout.error()));
  }
}

// Repeats the writes so far in the next pool. A late commit or deletion of the abandoned attempt
// cannot touch the new shards, because it names the other pool.
Task<Result<void>> OverflowWriter::recover(Error error) {
  Result<void> written = std::move(error);
  while (!written && written.error().code == ErrorCode::NoSpace && !overflow_.targets.empty()) {
    service_.health(pool_).note_overflow();
    if (!overflow_.memory && has_usable_overflow())
      co_return make_overload_error("pool " + pool_.name() + " has become full; retry the upload");
    if (!overflow_.memory) break;
    writer_->abandon();
    written = open(pop_target());
    for (std::size_t i = 0; written && i < kept_.size(); ++i)
      written = co_await writer_->write(kept_[i], overflow_.memory);
  }
  co_return written;
}

}  // namespace predastore::chunk
