#include <cstddef>
#include <cstdint>

#include "access/policy/evaluate.h"
#include "access/policy/parse.h"

namespace policy = predastore::access::policy;

// A rejection has a position, and an accepted policy evaluates against arbitrary values.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  policy::MapContext context;
  for (const char* key : {"aws:username", "aws:SourceIp", "aws:CurrentTime", "s3:prefix"})
    context.add(key, std::string{text.substr(size / 2)});
  for (const auto kind : {policy::PolicyKind::identity, policy::PolicyKind::bucket}) {
    const auto parsed = policy::parse_policy(text, {kind, "fuzz", "b"});
    if (!parsed) {
      PREDA_ASSERT(size > policy::kDocumentMaxBytes || parsed.error().detail.starts_with("line "));
      continue;
    }
    const policy::Request request{{}, "s3:GetObject", "arn:aws:s3:::b/key", "", context};
    PREDA_ASSERT(!policy::evaluate(request, {.resource = parsed->get()}).explain().empty());
  }
  return 0;
}
