#include "base/json/codec.h"

namespace predastore::json_fuzz {

struct Inner {
  bool b = false;
  std::int64_t i = 0;
  std::optional<std::string> s{};
};
BOOST_DESCRIBE_STRUCT(Inner, (), (b, i, s))

struct Outer : Inner {
  Nullable<std::uint32_t> n{};
  std::vector<Inner> a{};
  JsonMap<std::uint64_t> m{};
};
BOOST_DESCRIBE_STRUCT(Outer, (Inner), (n, a, m))

// Checks that any string encodes to valid JSON, and that decoded values round-trip in strict mode.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  Inner with_bytes{.s = std::string{text}};
  PREDA_ASSERT(decode_json(encode_json(with_bytes), with_bytes).has_value());
  for (const bool is_strict : {false, true}) {
    Outer value;
    if (!decode_json(text, value, {.is_strict = is_strict})) continue;
    Outer again;
    PREDA_ASSERT(decode_json(encode_json(value), again, {.is_strict = true}).has_value());
    PREDA_ASSERT(encode_json(again) == encode_json(value));
  }
  return 0;
}

}  // namespace predastore::json_fuzz
