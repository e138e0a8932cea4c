// The part of StateMachine that measures and limits its disk space.
#include <utility>

#include "meta/state/state_machine.h"
#include "telemetry/log.h"

namespace predastore::meta {
namespace {

// Also measures a state that is too damaged to open.
Task<Result<std::uint64_t>> load_directory_bytes(FileSystem* files, std::string directory) {
  PREDA_CO_TRY(const std::vector<std::string> names, co_await files->list(directory));
  directory += '/';
  const FileMode reading;
  std::uint64_t sum = 0;
  for (const std::string& name : names) {
    const auto file = co_await files->open(directory + name, reading);
    if (!file) continue;  // a compaction may have deleted it
    PREDA_CO_TRY(const std::uint64_t bytes, co_await (*file)->size_bytes());
    sum += bytes;
  }
  co_return sum;
}

}  // namespace

// Order of writes: the marker is durable in the empty state before that replaces the old one.
Task<Result<void>> StateMachine::discard(std::uint64_t bytes_min) {
  PREDA_CO_TRY(const std::uint64_t bytes, co_await load_directory_bytes(&env_.files, directory_));
  if (bytes < bytes_min)
    co_return make_error(ErrorCode::NoSpace, "deleting the old state would not free enough");
  // See install().
  const std::optional<MetadataDamage> found = record_.damage();
  if (found && found->file.empty() && applied_index_ > 0)
    co_return make_error(ErrorCode::Conflict, "the old state may have records that others lack");
  PREDA_CO_TRY(const std::string empty, co_await create_empty_directory());
  PREDA_CO_CHECK(co_await record_.note_discarded(empty));
  co_return co_await replace(empty, OldState::discarded);
}

void StateMachine::measure_store() {
  std::uint64_t bytes = 0;
  for (kv::Family family = 0; family < kFamilyCount; ++family)
    bytes += store_->family_bytes(family);
  stored_bytes_ = bytes;
  inline_bytes_ = store_->family_bytes(kInline);
  check_inline_budget();
}

void StateMachine::set_inline_budget(std::uint64_t bytes) {
  inline_budget_bytes_ = bytes;
  check_inline_budget();
}

void StateMachine::check_inline_budget() {
  const std::uint64_t bytes = inline_bytes_;
  const bool is_used = bytes >= inline_budget_bytes_;
  if (cache_.is_inline_budget_used.exchange(is_used) == is_used) return;
  if (is_used)
    telemetry::log_info("reached metadata.inline_bytes; new small objects are stored as shards",
                        {{"bytes", bytes}});
  else
    telemetry::log_info("resumed storing small objects in the metadata", {{"bytes", bytes}});
}

}  // namespace predastore::meta
