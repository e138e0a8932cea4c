#include <cstddef>
#include <cstdint>

#include "access/identity/credentials.h"
#include "base/text.h"

// No input is a valid token or names an entity, and any decodable record can be compiled.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  using namespace predastore::access;
  const std::string input{reinterpret_cast<const char*>(data), size};
  const auto state = std::make_shared<AccessState>();
  pb::AccessRecord stored;
  stored.mutable_token_key()->set_secret("secret");
  state->put(compile_record(stored));

  const std::string with_header = '\1' + std::string(8, '\0') + input;
  for (const std::string& token : {input, to_base64(as_bytes(with_header))})
    PREDA_ASSERT(resolve_credential(state, "ASIA", token, 0).identity == nullptr);
  PREDA_ASSERT(!state->principal_id(input));
  if (stored.ParseFromString(input)) state->put(compile_record(stored));
  return 0;
}
