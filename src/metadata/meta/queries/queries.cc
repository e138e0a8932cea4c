#include "meta/queries/queries.h"

#include <google/protobuf/arena.h>

namespace predastore::meta {
namespace {

// Layouts of so many bytes of an object are few enough to be put together on the loop.
constexpr std::uint64_t kShortReadBytes = std::uint64_t{8} << 30;

bool is_long_read(const pb::GetObject& query) {
  return query.part_number() == 0 && query.first_byte() <= query.last_byte() &&
         query.last_byte() - query.first_byte() >= kShortReadBytes;
}

QueryCost cost_of(const pb::Query& query) {
  if (query.has_get_object() && is_long_read(query.get_object())) return QueryCost::scan;
#define PREDA_ROW(Request, field, handler, Response, response_field, required, cost) \
  if (query.has_##field()) return QueryCost::cost;
  PREDA_META_QUERIES(PREDA_ROW)
#undef PREDA_ROW
  return QueryCost::scan;
}

Result<void> run_handler(State& state, const pb::Query& query, pb::QueryAnswer& answer) {
#define PREDA_ROW(Request, field, handler, Response, response_field, ...) \
  if (query.has_##field()) return handler(state, query.field(), *answer.mutable_##response_field());
  PREDA_META_QUERIES(PREDA_ROW)
#undef PREDA_ROW
  return make_error(ErrorCode::Unsupported, "unsupported metadata query");
}

Result<void> answer_from(State& state, const pb::Query& query, pb::QueryAnswer& answer) {
  answer.Clear();  // a retry reuses it
  const Result<void> result = run_handler(state, query, answer);
  if (state.view().failure()) return *state.view().failure();
  if (!result) set_error(answer, result.error());
  return {};
}

}  // namespace

Result<std::string> answer_query(kv::KeyValueStore& store, StateCache& cache,
                                 std::string_view request) {
  pb::Query query;
  // A listing builds thousands of small messages in place. Other handlers move finished messages
  // into the response, which an arena would turn into copies.
  google::protobuf::Arena arena;
  pb::QueryAnswer plain;
  const bool is_parsed = query.ParseFromArray(request.data(), static_cast<int>(request.size()));
  pb::QueryAnswer& answer = query.has_list_objects()
                                ? *google::protobuf::Arena::CreateMessage<pb::QueryAnswer>(&arena)
                                : plain;
  if (!is_parsed) {
    set_error(answer, make_error(ErrorCode::InvalidArgument, "malformed metadata query"));
    return answer.SerializeAsString();
  }
  if (query.version() != kQueryVersion) {
    set_error(answer, make_error(ErrorCode::Unsupported, "unsupported metadata query version"));
    return answer.SerializeAsString();
  }
  StateView view{store};
  State state{view, cache};
  PREDA_CHECK(answer_from(state, query, answer));
  return answer.SerializeAsString();
}

bool answer_at_once(kv::KeyValueStore& store, StateCache& cache, const pb::Query& query,
                    pb::QueryAnswer& answer) {
  if (query.version() != kQueryVersion || cost_of(query) != QueryCost::lookup) return false;
  StateView view{store, StateView::From::memory};
  State state{view, cache};
  // What is wrong, if anything is, the whole store tells.
  return answer_from(state, query, answer).has_value();
}

}  // namespace predastore::meta
