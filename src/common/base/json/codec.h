#pragma once

#include <string>
#include <string_view>

#include "base/json/json_type.h"
#include "base/result.h"

// JSON for structs that are annotated with BOOST_DESCRIBE_STRUCT. Member names are the JSON keys.
namespace predastore {

struct JsonOptions {
  // Reject unknown fields and values of the wrong type, instead of ignoring them.
  bool is_strict = false;
  // Applied to every decoded string and map key.
  std::string (*filter)(std::string_view text) = nullptr;
};

namespace json_detail {
std::string encode(const JsonType& type, const void* value, std::string_view base);
Result<void> decode(const JsonType& type, void* value, std::string_view text, JsonOptions options);
}  // namespace json_detail

template <class T>
std::string encode_json(const T& value) {
  return json_detail::encode(JsonTypeOf<T>::kType, &value, {});
}

// Sets the fields of `patch` in the JSON object `base`, and preserves its other fields.
template <class T>
std::string patch_json(std::string_view base, const T& patch) {
  return json_detail::encode(JsonTypeOf<T>::kType, &patch, base);
}

// Members without a field in `text` keep their values. Fails with InvalidArgument.
template <class T>
Result<void> decode_json(std::string_view text, T& value, JsonOptions options = {}) {
  return json_detail::decode(JsonTypeOf<T>::kType, &value, text, options);
}

}  // namespace predastore
