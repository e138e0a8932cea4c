#include "minio_admin/call.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <functional>
#include <set>
#include <utility>

#include "access/policy/possible_actions.h"
#include "access/rules/entities.h"
#include "base/parse.h"
#include "base/utf8.h"
#include "iam/action.h"
#include "iam/actions/handlers.h"
#include "iam/actions/responses.h"
#include "minio_admin/requests.h"

namespace predastore::minio_admin {
namespace {

// A listing checks every entity. A denial is always recorded.
constexpr std::size_t kAuditedChecksMax = 100;

Result<void> call_iam(const Call& call, std::string_view name, const Arguments& arguments,
                      const std::function<Result<void>(iam::Call&)>& step) {
  const auto table = iam::actions();
  const auto action = std::ranges::find(table, name, &iam::Action::name);
  PREDA_ASSERT(action != table.end());
  std::string form;
  for (const auto& [key, value] : arguments)
    form += fmt::format("{}={}&", key, s3::encode_uri(value, false));
  PREDA_TRY(const iam::Parameters parameters, iam::Parameters::parse(form));
  iam::Outcome outcome;
  iam::Call inner{*action,    parameters,      call.caller(),
                  call.state, call.now_ms,     access::policy::MapContext{&call.request.context},
                  outcome,    call.transaction};
  Result<void> result = step(inner);
  std::vector<s3::AccessCheck>& checks = call.response.checks;
  for (s3::AccessCheck& check : outcome.checks) {
    const auto is_same = [&check](const s3::AccessCheck& other) {
      return other.action == check.action && other.resource == check.resource;
    };
    if (!check.is_allowed ||
        (checks.size() < kAuditedChecksMax && std::ranges::none_of(checks, is_same)))
      checks.push_back(std::move(check));
  }
  return result;
}

std::set<std::string_view> sorted_names(const Records& entities) {
  std::set<std::string_view> names;
  for (const Record* record : entities) names.insert(record->entity().name());
  return names;
}

}  // namespace

Result<void> Call::authorize(std::string_view action, const Arguments& arguments) const {
  return call_iam(*this, action, arguments, [](iam::Call& inner) -> Result<void> {
    Result<void> prepared = iam::prepare_action(inner);
    const bool was_decided = !inner.outcome.checks.empty();
    if (!prepared && prepared.error().code == ErrorCode::NotFound && was_decided) return {};
    return prepared;
  });
}

Result<void> Call::perform(std::string_view action, const Arguments& arguments) const {
  PREDA_ASSERT(transaction != nullptr);
  Result<void> result = call_iam(*this, action, arguments, iam::run_action);
  if (!result && result.error().code == ErrorCode::AlreadyExists)
    result.error().detail += ". Names must differ in more than their case";
  return result;
}

Result<pb::AccessKey> Call::authorize_new_key(const Arguments& owner) const {
  pb::AccessKey limits;
  const auto inherit = [&limits](iam::Call& inner) -> Result<void> {
    PREDA_CHECK(iam::prepare_action(inner));
    return iam::inherit_limits(inner, limits);
  };
  PREDA_CHECK(call_iam(*this, "CreateAccessKey", owner, inherit));
  return limits;
}

Result<void> Call::authorize_any_of(std::string_view actions) const {
  std::vector<std::string> denied;
  while (!actions.empty()) {
    std::string action = fmt::format("iam:{}", take_until(actions, ' '));
    if (access::policy::can_be_allowed(caller().caller(), caller().policies(), action)) return {};
    denied.push_back(std::move(action));
  }
  for (const std::string& action : denied)
    response.checks.push_back({action, "*", false, "the policies allow the action on no resource"});
  return make_error(ErrorCode::Unauthorized,
                    fmt::format("User: {} is not authorized to perform: {}", caller().arn,
                                fmt::join(denied, " or ")));
}

const Record* Call::find(Entity::Kind kind, std::string_view name) const {
  const Record* record = state.find(access::records::entity_name(kind, account(), name));
  if (record == nullptr && kind == Entity::POLICY)
    record = state.find_by_id(access::records::aws_policy_id(name));
  return record != nullptr && record->entity().name() == name ? record : nullptr;
}

Result<const Record*> Call::get(Entity::Kind kind, std::string_view name) const {
  if (const Record* record = find(kind, name)) return record;
  return fail(kind == Entity::USER    ? "XMinioAdminNoSuchUser"
              : kind == Entity::GROUP ? "XMinioAdminNoSuchGroup"
                                      : "XMinioAdminNoSuchPolicy",
              make_error(ErrorCode::NotFound, fmt::format("the {} {} does not exist",
                                                          access::records::kind_name(kind), name)));
}

Records Call::records_of(const access::Strings& ids) const { return iam::records_of(state, ids); }

Result<std::string> Call::parameter(std::string_view name) const {
  std::vector<std::string> values = parameter_values(name);
  if (values.size() != 1) return invalid(fmt::format("the parameter {} needs one value", name));
  audit(name, values.front());
  return std::move(values.front());
}

std::vector<std::string> Call::parameter_values(std::string_view name) const {
  std::vector<std::string> values;
  for (const s3::Query::Parameter& each : request.query.parameters()) {
    if (each.name == name && !each.value.empty()) values.push_back(each.value);
  }
  std::ranges::sort(values);
  values.erase(std::unique(values.begin(), values.end()), values.end());
  return values;
}

void Call::audit(std::string_view name, std::string value) const {
  response.change.parameters.emplace_back(name, std::move(value));
}

void Call::respond(const json::value& body) const {
  response.body = to_valid_utf8(json::serialize(body));
}

Error Call::fail(std::string_view code, Error error) const {
  response.error_code = code;
  return error;
}

json::array name_list(const Records& entities) {
  json::array names;
  for (const std::string_view name : sorted_names(entities)) names.emplace_back(name);
  return names;
}

std::string comma_separated_names(const Records& entities) {
  return fmt::format("{}", fmt::join(sorted_names(entities), ","));
}

}  // namespace predastore::minio_admin
