#include <benchmark/benchmark.h>
#include <fmt/format.h>

#include "access/policy/evaluate.h"
#include "access/policy/parse.h"

namespace predastore::access::policy {
namespace {

// Ten policies of three statements. The last policy allows the request, under a condition.
void decide_with_ten_policies(benchmark::State& state) {
  constexpr std::string_view kDocument = R"({{"Version": "2012-10-17", "Statement": [
    {{"Effect": "Allow", "Action": ["s3:List*", "s3:GetBucketLocation"], "Resource": "{0}"}},
    {{"Effect": "Allow", "Action": ["s3:PutObject", "s3:GetObject"], "Resource": "{0}/*",
      "Condition": {{"IpAddress": {{"aws:SourceIp": "192.0.2.0/24"}}}}}},
    {{"Effect": "Deny", "Action": "s3:*", "Resource": "{0}/*.key"}}]}})";
  std::vector<PolicyPtr> policies;
  for (int number = 0; number < 10; ++number) {
    const std::string bucket = fmt::format("arn:aws:s3:::bucket-{}", number);
    policies.push_back(*parse_policy(fmt::format(kDocument, bucket), {}));
  }
  MapContext context;
  context.add("aws:SourceIp", "192.0.2.7");
  const Caller user{Caller::Type::user, "111111111111"};
  const Request request{user, "s3:GetObject", "arn:aws:s3:::bucket-9/photos/2026/01/0001.jpg",
                        user.account, context};
  while (state.KeepRunning()) PREDA_ASSERT(evaluate(request, {policies}).is_allowed());
}
BENCHMARK(decide_with_ten_policies);

}  // namespace
}  // namespace predastore::access::policy

BENCHMARK_MAIN();
