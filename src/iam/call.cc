#include "iam/call.h"

#include <fmt/format.h>

#include <utility>

namespace predastore::iam {

Result<void> Call::authorize(std::string_view name, const std::string& resource) const {
  const std::string full_name = fmt::format("iam:{}", name);
  return authorize(policy::Request{caller.caller(), full_name, resource, account(), context},
                   caller.policies());
}

// The message names no policy, because the deciding one can belong to another account.
Result<void> Call::authorize(const policy::Request& request,
                             const policy::Policies& policies) const {
  const policy::Decision decision = policy::evaluate(request, policies);
  outcome.checks.push_back({std::string{request.action}, std::string{request.resource},
                            decision.is_allowed(), decision.explain()});
  if (decision.is_allowed()) return {};
  return make_error(ErrorCode::Unauthorized,
                    fmt::format("User: {} is not authorized to perform: {} on resource: {}",
                                request.caller.arn, request.action, request.resource));
}

Error Call::fail(std::string_view code, std::string message) const {
  outcome.error_code = code;
  return invalid(std::move(message));
}

void Call::add_request_tags(const access::NamedTexts& tags) {
  for (const pb::NamedText& tag : tags) {
    context.add("aws:RequestTag/" + tag.name(), tag.text());
    context.add("aws:TagKeys", tag.name());
  }
}

void Call::add_resource_tags(const Entity& resource) {
  for (const pb::NamedText& tag : resource.tags()) {
    context.add("aws:ResourceTag/" + tag.name(), tag.text());
    context.add("iam:ResourceTag/" + tag.name(), tag.text());
  }
}

}  // namespace predastore::iam
