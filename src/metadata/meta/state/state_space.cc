// The part of StateMachine that measures and limits its disk space.
#include <utility>

#include "meta/state/state_machine.h"
#include "telemetry/log.h"

namespace predastore::meta {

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
