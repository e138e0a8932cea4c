#include "cluster/members/member_tasks.h"

#include <utility>
#include <vector>

#include "meta/queries/own_nodes.h"
#include "model/node_digest.h"

namespace predastore::cluster {

Task<Result<void>> AddressFlush::run_once() {
  if (durable_digest_ == node_digest(registry_.nodes())) co_return Result<void>{};
  const std::vector<NodeRecord> known = co_await meta::nodes_known_to(state_);
  // The first run reads the state that was loaded from disk.
  if (durable_digest_) {
    PREDA_CO_CHECK(co_await state_.flush());
  }
  durable_digest_ = node_digest(known);
  co_return Result<void>{};
}

Task<Result<void>> MembersFileWriter::run_once() {
  const raft::GroupStatus group = parts_.replica.group();
  const std::size_t voters = count_voters(group);
  if (std::exchange(marked_voters_, voters) != voters && voters > 1)
    parts_.file.set_growth({group.group, parts_.replica.status().commit_index});
  const std::uint64_t digest = node_digest(parts_.registry.nodes());
  co_await parts_.file.store(parts_.registry.nodes());
  if (!parts_.file.write_error().empty())
    co_return make_error(ErrorCode::Io, parts_.file.write_error());
  if (std::exchange(written_digest_, digest) != digest) parts_.on_new_nodes();
  co_return Result<void>{};
}

Instant MembersFileWriter::next_run(Instant now) {
  return parts_.registry.was_read() ? PeriodicTask::next_run(now) : now + 100ms;
}

}  // namespace predastore::cluster
