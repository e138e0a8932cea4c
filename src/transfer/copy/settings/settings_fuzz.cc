// Translating a source's settings must not crash, and each imported setting must be valid.
#include <cstddef>
#include <cstdint>
#include <memory>

#include "access/bucket/bucket_access.h"
#include "access/identity/record.h"
#include "access/policy/parse.h"
#include "copy/settings/translation.h"
#include "lifecycle/validation.h"
#include "meta/access_records.h"

namespace predastore::copy {
namespace {

access::AccessStatePtr initial_identities() {
  auto state = std::make_shared<access::AccessState>();
  state->set_version(kBuildFeatureLevel, 0);
  for (auto& stored : meta::access_records::initial_records("000000000000", {}, 0))
    state->put(access::compile_record(std::move(stored)));
  return state;
}

void translate_as_every_setting(std::string_view document, bool is_minio) {
  static const access::AccessStatePtr kIdentities = initial_identities();
  SettingsTranslation translation{is_minio, {}, "local", access::kFirstAccountOwner, kIdentities};
  translation.result.bucket.name = "source";
  for (const char* name : {kVersioningSetting, kLockSetting}) {
    translation.responses = {{name, std::string{document}}};
    const Result<void> state = translate_versioning(translation);
    PREDA_ASSERT(state || state.error().code == ErrorCode::Unavailable);
  }
  for (const char* name : {kEncryptionSetting, kQuotaSetting, kPaymentSetting, "policy", "acl",
                           "tagging", "lifecycle", "replication", "publicAccessBlock"})
    translation.responses[name] = document;
  translate_settings(translation);

  const auto& documents = translation.result.documents;
  if (documents.contains("lifecycle"))
    PREDA_ASSERT(!lifecycle::find_violation(lifecycle::decode(documents.at("lifecycle")).value()));
  if (!documents.contains("policy")) return;
  access::BucketAccess bucket;
  bucket.set_document("policy", documents.at("policy"));
  PREDA_ASSERT(access::policy::parse_policy(bucket.policy_text,
                                            {access::policy::PolicyKind::bucket, {}, "local"})
                   .has_value());
}

}  // namespace
}  // namespace predastore::copy

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view document{reinterpret_cast<const char*>(data), size};
  predastore::copy::translate_as_every_setting(document, false);
  predastore::copy::translate_as_every_setting(document, true);
  return 0;
}
