#include "cli/mc/aliases.h"
#include "cli/mc/anonymous_policy.h"
#include "cli/mc/mc.h"
#include "cli/server/variables.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace cli = predastore::cli;
  const std::string text{reinterpret_cast<const char*>(data), size};
  const auto parsed = cli::mc::parse_invocation(cli::NamedValue{.text = text}.items());
  PREDA_ASSERT(!parsed || !parsed->arguments.empty() || parsed->command->usage.starts_with('['));
  PREDA_ASSERT(cli::mc::parse_age_ms(text).value_or(0) >= 0);
  PREDA_ASSERT(cli::mc::parse_byte_count(text).value_or(0) >> 63U == 0);
  PREDA_ASSERT(cli::mc::parse_tags(text).size() <= size);
  const auto rules = cli::mc::lifecycle_from_json(text);
  PREDA_ASSERT(!rules || rules->starts_with("<LifecycleConfiguration"));
  PREDA_ASSERT(cli::mc::parse_host_variable(text).url.size() <= size);
  const auto policy = cli::mc::with_anonymous_access(text, {"b", "p", true, false});
  PREDA_ASSERT(!policy || policy->find("arn:aws:s3:::b/p*") != std::string::npos);
  PREDA_ASSERT(!policy || !cli::mc::anonymous_grants(*policy, "b").empty());
  return 0;
}
