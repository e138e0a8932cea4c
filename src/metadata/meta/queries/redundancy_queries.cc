#include <algorithm>
#include <utility>

#include "meta/queries/queries.h"

namespace predastore::meta {

Result<void> answer_conversions(State& state, const pb::ListConversions& query,
                                pb::Conversions& out) {
  const int count_max = static_cast<int>(std::min(query.max_entries(), kPageEntriesMax));
  const std::string prefix = keys::kConversionPrefix;
  Cursor cursor{state.view(), kTopology, keys::after_prefix(prefix)};
  cursor.seek(query.after().empty() ? prefix : std::max(prefix, query.after() + '\0'));
  for (; cursor.valid_within(prefix) && out.conversions_size() < count_max; cursor.next()) {
    auto entry = state.view().decode<pb::Conversion>(cursor.value());
    if (!entry) break;
    *out.add_conversions() = *std::move(entry);
  }
  return {};
}

Result<void> answer_misplaced(State& state, const pb::ListMisplaced& query, pb::LayoutList& out) {
  const int count_max = static_cast<int>(std::min(query.max_entries(), kPageEntriesMax));
  const std::string prefix = keys::misplaced({});
  Cursor cursor{state.view(), kTopology, keys::after_prefix(prefix)};
  cursor.seek(query.after().empty() ? prefix : keys::misplaced(query.after()) + '\0');
  for (; cursor.valid_within(prefix) && out.layouts_size() < count_max; cursor.next()) {
    const std::string_view chunk = cursor.key().substr(prefix.size());
    const auto value = state.view().get(kLayouts, chunk);
    if (!value) continue;
    const auto layout = state.decode_layout(chunk, *value);
    if (!layout) break;
    *out.add_layouts() = to_message(*layout);
  }
  return {};
}

}  // namespace predastore::meta
