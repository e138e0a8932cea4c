#include "access/policy/parse.h"
#include "admin/access/grants.h"
#include "cli/access/inputs.h"
#include "cli/access/manifest_file.h"

// An accepted file yields a valid request, and never an unrestricted key without a user.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  const std::string text{reinterpret_cast<const char*>(data), size};
  (void)admin::policy_from_grants({.read_write = {"bucket/" + text.substr(0, 64)}});
  (void)admin::describe_policy(text);
  const auto expiry = cli::parse_expiry(text, 1000);
  PREDA_ASSERT(!expiry || *expiry > 1000 || text == "never");

  const auto echo = [](const std::string& name) -> Result<std::string> { return name; };
  const auto manifest = cli::parse_manifest(text, "fuzz.toml", {echo, echo});
  if (!manifest) return 0;
  admin::api::Manifest received;
  PREDA_ASSERT(decode_json(encode_json(*manifest), received, {.is_strict = true}).has_value());
  for (const auto& [id, key] : received.keys)
    PREDA_ASSERT(key.user || access::policy::parse_policy(key.policy.value_or(""), {}));
  return 0;
}
