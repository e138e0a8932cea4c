#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace predastore::access::policy {

// Lower case for ASCII letters. Actions and condition keys are compared in this form.
std::string fold_case(std::string_view text);

// Identifies a condition key, in lower case, whose values a session token omits.
std::uint32_t key_digest(std::string_view key);

// The condition keys of one request. A key is computed only if a policy tests it.
class Context {
 public:
  using Values = std::vector<std::string>;

  Context() = default;
  Context(const Context&) = default;
  Context& operator=(const Context&) = default;
  virtual ~Context() = default;
  // `key` is in lower case, including a tag name after "/". An absent key has no values, which
  // differs from one empty value. Dates are ISO 8601 or epoch seconds.
  virtual Values find(std::string_view key) const = 0;
};

// Explicit values, in front of an optional other context.
class MapContext final : public Context {
 public:
  explicit MapContext(const Context* fallback = nullptr) : fallback_(fallback) {}

  void add(std::string_view key, std::string value);
  Values find(std::string_view key) const override;

 private:
  const Context* fallback_;
  std::map<std::string, Values, std::less<>> values_;
};

}  // namespace predastore::access::policy
