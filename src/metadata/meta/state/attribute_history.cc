#include "meta/state/attribute_history.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace predastore::meta {
namespace {

constexpr std::size_t kAttributeHistoryMaxBytes = std::size_t{16} << 10;
constexpr std::size_t kAttributeStatesMin = 3;

bool is_oversized(const std::vector<AttributeState>& history) {
  std::size_t bytes = 0;
  for (const AttributeState& state : history) bytes += state.tagging.size();
  return history.size() >
         (bytes > kAttributeHistoryMaxBytes ? kAttributeStatesMin : kAttributeStatesMax);
}

// A burst of changes therefore cannot displace the state before it. The first and last ones stay.
void drop_shortest_state(std::vector<AttributeState>& history) {
  const auto duration_ms = [](auto state) { return (state + 1)->from_ms - state->from_ms; };
  auto shortest = history.begin() + 1;
  for (auto each = shortest; each + 1 != history.end(); ++each) {
    if (duration_ms(each) < duration_ms(shortest)) shortest = each;
  }
  history.erase(shortest);
}

}  // namespace

AttributeState attributes_of(const ObjectRecord& record) {
  const auto tags = record.headers.find(kTaggingHeader);
  return {0, tags == record.headers.end() ? std::string{} : tags->second, record.lock};
}

AttributeState attributes_at(const ObjectRecord& record, std::int64_t time_ms) {
  const std::vector<AttributeState>& history = record.attribute_history;
  if (history.empty()) return attributes_of(record);
  const auto next = std::ranges::upper_bound(history.begin() + 1, history.end(), time_ms, {},
                                             &AttributeState::from_ms);
  return {0, (next - 1)->tagging, (next - 1)->lock};
}

void set_attributes(ObjectRecord& record, const AttributeState& state) {
  record.lock = state.lock;
  if (state.tagging == attributes_of(record).tagging) return;
  record.headers.erase(kTaggingHeader);
  if (!state.tagging.empty()) record.headers[kTaggingHeader] = state.tagging;
}

void append_attributes(ObjectRecord& record, AttributeState state, std::int64_t horizon_ms) {
  drop_outdated_attributes(record);
  state.from_ms = std::max(state.from_ms, record.changed_ms());
  std::vector<AttributeState>& history = record.attribute_history;
  if (history.empty()) history.push_back(attributes_of(record));
  set_attributes(record, state);
  history.push_back(std::move(state));
  while (history.size() > 2 && history[1].from_ms <= horizon_ms) history.erase(history.begin());
  while (is_oversized(history)) drop_shortest_state(history);
}

void drop_outdated_attributes(ObjectRecord& record) {
  if (attributes_at(record, kLatestMs) != attributes_of(record)) record.attribute_history.clear();
}

}  // namespace predastore::meta
