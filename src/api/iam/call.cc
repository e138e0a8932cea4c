#include "iam/call.h"

#include <fmt/format.h>

#include <utility>

namespace predastore::iam {

Result<void> Call::authorize(std::string_view name, const std::string& resource) const {
  return authorize_on(fmt::format("iam:{}", name), {resource, account()});
}

// The message names no policy, because the deciding one can belong to another account.
Result<void> Call::authorize_on(std::string_view full_name,
                                const access::Resource& resource) const {
  const policy::Decision decision = access::decide(caller, full_name, resource, context);
  outcome.checks.push_back({std::string{full_name}, std::string{resource.arn},
                            decision.is_allowed(), decision.explain()});
  if (decision.is_allowed()) return {};
  return make_error(ErrorCode::Unauthorized,
                    fmt::format("User: {} is not authorized to perform: {} on resource: {}",
                                caller.arn, full_name, resource.arn));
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
