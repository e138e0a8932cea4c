#include <cstddef>
#include <cstdint>

#include "access/policy/evaluate.h"
#include "access/policy/parse.h"
#include "copy/policy/policy_translation.h"

namespace policy = predastore::access::policy;
namespace copy = predastore::copy;

namespace {

// A policy that can be read translates into a valid one, unless the result is too large.
bool has_document(const predastore::Result<copy::PolicyTranslation>& translation) {
  if (translation) return !translation->document.empty();
  PREDA_ASSERT(translation.error().code == predastore::ErrorCode::NoSpace ||
               translation.error().detail.starts_with("line "));
  return false;
}

}  // namespace

// No translation allows an action that MinIO lacks, and a bucket policy allows nothing to a user.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  const policy::Caller user{.type = policy::Caller::Type::user, .account = "1"};
  policy::MapContext context;
  context.add("aws:PrincipalType", "User");
  if (const auto identity = copy::translate_identity_policy(text); has_document(identity)) {
    const policy::PolicyPtr compiled = policy::parse_policy(identity->document, {}).value();
    for (const char* action : {"s3:PutBucketAcl", "iam:CreateUser", "predastore:Apply"}) {
      const policy::Request request{user, action, "arn:aws:s3:::b", "1", context};
      PREDA_ASSERT(!policy::evaluate(request, {.identity = {&compiled, 1}}).is_allowed());
    }
  }
  if (const auto bucket = copy::translate_bucket_policy(text, {"b", "c"}); has_document(bucket)) {
    const policy::PolicyPtr compiled =
        policy::parse_policy(bucket->document, {.kind = policy::PolicyKind::bucket}).value();
    const policy::Request request{user, "s3:GetObject", "arn:aws:s3:::c/key", "1", context};
    PREDA_ASSERT(!policy::evaluate(request, {.resource = compiled.get()}).is_allowed());
  }
  return 0;
}
