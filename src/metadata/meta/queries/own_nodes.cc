#include "meta/queries/own_nodes.h"

#include "meta/queries/queries.h"
#include "meta/service/answers.h"
#include "meta/state/records.h"

namespace predastore::meta {

Task<std::vector<NodeRecord>> nodes_known_to(StateMachine& state) {
  std::vector<NodeRecord> nodes;
  if (!state.is_initialised()) co_return nodes;
  pb::Query query;
  query.set_version(kQueryVersion);
  query.mutable_topology();
  const auto bytes = co_await state.query(query.SerializeAsString());
  pb::QueryAnswer answer;
  if (!bytes || !answer.ParseFromString(*bytes)) co_return nodes;
  for (const pb::Node& message : answer.topology().nodes()) {
    auto node = from_message(message);
    if (node && !node->is_departed) nodes.push_back(*std::move(node));
  }
  co_return nodes;
}

Task<Result<std::string>> setting_known_to(StateMachine& state, std::string_view name) {
  if (!state.is_initialised()) co_return std::string{};
  pb::Query query;
  query.set_version(kQueryVersion);
  query.mutable_setting()->set_name(std::string{name});
  PREDA_CO_TRY(const std::string bytes, co_await state.query(query.SerializeAsString()));
  pb::QueryAnswer answer;
  PREDA_CO_CHECK(parse_answer(bytes, answer));
  PREDA_CO_CHECK(check_code(answer));
  co_return answer.setting().value();
}

}  // namespace predastore::meta
