#include <set>
#include <utility>

#include "meta/query_table.h"
#include "meta/state/state.h"

namespace predastore::meta {
namespace {

constexpr std::size_t kAccessPageBytes = 1 << 20;

void start_access_page(State& state, pb::AccessPage& out) {
  const pb::System system = state.system();
  out.set_generation(system.access_generation());
  out.set_feature_level(system.feature_level());
}

// False, and the page is truncated, if it is full.
bool add_access_row(pb::AccessPage& out, std::size_t& size_bytes, std::string_view name,
                    std::string value) {
  out.set_is_truncated(size_bytes >= kAccessPageBytes);
  if (out.is_truncated()) return false;
  size_bytes += name.size() + value.size();
  pb::Pair& row = *out.add_rows();
  row.set_key(std::string{name});
  row.set_value(std::move(value));
  return true;
}

}  // namespace

Result<void> answer_access_page(State& state, const pb::ListAccess& query, pb::AccessPage& out) {
  start_access_page(state, out);
  const std::string prefix = keys::access_record("");
  std::size_t size_bytes = 0;
  Cursor cursor{state.view(), kTopology, keys::after_prefix(prefix)};
  for (cursor.seek(prefix + query.after() + '\0'); cursor.valid_within(prefix); cursor.next()) {
    const std::string_view name = cursor.key().substr(prefix.size());
    if (!add_access_row(out, size_bytes, name, std::string{cursor.value()})) break;
  }
  return {};
}

Result<void> answer_access_changes(State& state, const pb::GetAccessChanges& query,
                                   pb::AccessPage& out) {
  start_access_page(state, out);
  StateView& view = state.view();
  std::set<std::string> names;
  for (std::uint64_t at = query.since(); at != out.generation(); ++at) {
    const auto change = view.get_record<pb::AccessChange>(kTopology, keys::access_change(at + 1));
    if (!change) {
      out.set_is_truncated(true);
      return {};
    }
    names.insert(change->names().begin(), change->names().end());
  }
  std::size_t size_bytes = 0;
  for (const std::string& name : names) {
    std::string value = view.get(kTopology, keys::access_record(name)).value_or("");
    if (!add_access_row(out, size_bytes, name, std::move(value))) break;
  }
  // A view is not a snapshot, and readers must not see half of a change. The client retries.
  if (!names.empty() && state.system().access_generation() != out.generation())
    return make_error(ErrorCode::Unavailable, "the access records changed during the read");
  return {};
}

}  // namespace predastore::meta
