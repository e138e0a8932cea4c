#include "access/identity/record.h"
#include "base/assert.h"
#include "standby/mirror/bucket_state.h"
#include "standby/mirror/history.h"
#include "standby/mirror/identity_plan.h"
#include "standby/mirror/responses.h"

namespace predastore::standby {
namespace {

void fuzz_identities(const NamedValues& source) {
  access::AccessState local;
  for (auto& record : access::records::initial_records("000000000000", {}, 0))
    local.put(access::compile_record(std::move(record)));
  for (const auto& [name, value] : plan_mirroring(local, source, {}).rows) {
    meta::pb::AccessRecord stored;
    PREDA_ASSERT(local.find(name) == nullptr && stored.ParseFromString(value));
    const access::RecordPtr record = access::compile_record(std::move(stored));
    PREDA_ASSERT(record->name == name && record->is_mirrored());
    local.put(record);
  }
  PREDA_ASSERT(plan_mirroring(local, source, {}).rows.empty());
}

// The input is a response, and also the values of one, because a fuzzer rarely finds Base64.
void fuzz_responses(std::string_view text) {
  if (const auto page = parse_overview_page(text, "", nullptr)) {
    PREDA_ASSERT(page->buckets.has_value());
  }
  (void)parse_change_page(text, 1);
  (void)parse_identity_page(text);
  (void)parse_origin_settings(text);
  (void)parse_takeover(text);
  (void)parse_succession(text);
  const auto changes = decode_changes(text);
  if (!changes) return;
  PREDA_ASSERT(decode_changes(encode_changes(*changes)) == changes);
  NamedValues values;
  for (const auto& [name, value] : *changes) values[name] = value.value_or("");
  fuzz_identities(values);
  if (const auto state = accept_bucket_state(values, "bucket")) {
    PREDA_ASSERT(state->owner.empty() && decode_bucket_state(encode_bucket_state(*state)));
  }
}

}  // namespace
}  // namespace predastore::standby

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  predastore::standby::fuzz_responses({reinterpret_cast<const char*>(data), size});
  return 0;
}
