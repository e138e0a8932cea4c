// Lifecycle configurations: no crash, and accepted rules survive the XML and the stored form.
#include <cstddef>
#include <cstdint>

#include "base/assert.h"
#include "lifecycle/evaluate.h"
#include "lifecycle/lifecycle_xml.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  const auto parsed = s3::parse_lifecycle({reinterpret_cast<const char*>(data), size});
  if (!parsed) return 0;
  const auto reparsed = s3::parse_lifecycle(s3::lifecycle_xml(*parsed));
  PREDA_ASSERT(reparsed && *reparsed == *parsed);
  const auto decoded = lifecycle::decode(lifecycle::encode(*parsed));
  PREDA_ASSERT(decoded && *decoded == *parsed);
  PREDA_ASSERT(lifecycle::covering_prefixes(*parsed).size() <= meta::kLifecyclePrefixesMax);

  constexpr std::int64_t kNowMs = 1'800'000'000'000;
  lifecycle::KeyEvaluator evaluator{
      *parsed, parsed->rules.front().filter.key_prefix(), {Versioning::enabled, {}, kNowMs}};
  ObjectRecord version;
  version.size_bytes = size * 1024;
  evaluator.add_version(version);
  evaluator.add_version(version);
  evaluator.add_upload({"upload", 0});
  evaluator.finish();
  PREDA_ASSERT(evaluator.next_due_ms().value_or(kNowMs + 1) > kNowMs);
  return 0;
}
