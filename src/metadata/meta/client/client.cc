#include "meta/client/client.h"

#include <fmt/format.h>

#include <algorithm>

#include "meta/client/requests.h"
#include "meta/client/write_contexts.h"
#include "meta/secret_filter.h"
#include "meta/state/records.h"

namespace predastore::meta {

Client::Client(Environment env, Duration write_context_cache)
    : env_(std::move(env)), contexts_(std::make_shared<WriteContexts>(write_context_cache)) {}

// These are not coroutines, so other requests pay only for the test.
Task<Result<pb::Answer>> Client::execute_filtered(pb::Command&& command, WriteDeadline&& deadline) {
  if (rewrite_command) rewrite_command(command);
  if (secret_filter_ != nullptr && can_carry_secrets(command))
    return secret_filter_->execute(std::move(command), std::move(deadline));
  return execute(std::move(command), std::move(deadline));
}

Task<Result<void>> Client::query_filtered(pb::Query&& request, Instant deadline,
                                          pb::QueryAnswer& answer) {
  if (secret_filter_ != nullptr && can_carry_secrets(request))
    return secret_filter_->query(std::move(request), deadline, &answer);
  return query(std::move(request), deadline, answer);
}

Task<Result<bool>> Client::has_reached(FeatureLevel level, Instant deadline) {
  if (known_level() >= level) co_return true;
  pb::GetClusterState request;
  PREDA_CO_TRY(const auto state, co_await fetch(std::move(request), deadline));
  known_level_ = std::max(known_level(), feature_level_from(state.feature_level()));
  co_return known_level() >= level;
}

Task<Result<void>> Client::require_level(FeatureLevel level, const char* operation,
                                         Instant deadline) {
  PREDA_CO_TRY(const bool is_reached, co_await has_reached(level, deadline));
  if (is_reached) co_return Result<void>{};
  co_return make_error(ErrorCode::Unsupported,
                       fmt::format("{} requires feature level {}; finish the cluster upgrade first",
                                   operation, static_cast<std::uint32_t>(level)));
}

void request_detail::set_cause(pb::Command& command, const Cause& cause) {
  pb::Cause& message = *command.mutable_cause();
  message.set_operation(static_cast<std::uint32_t>(cause.operation));
  message.set_principal(cause.principal);
  message.set_address(cause.address);
  message.set_request_id(cause.request_id);
  message.set_user_agent(cause.user_agent);
}

}  // namespace predastore::meta
