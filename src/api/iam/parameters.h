#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "access/rules/lists.h"
#include "base/result.h"

namespace predastore::iam {

// The form-encoded parameters of AWS's query protocol. All errors are InvalidArgument.
class Parameters {
 public:
  struct Range {
    std::uint32_t min;
    std::uint32_t max;
  };

  // Rejects duplicate names and invalid UTF-8.
  static Result<Parameters> parse(std::string_view form);
  // Rejects parameters that are not among the space-separated `names`, and gaps in lists. Ignoring
  // one could drop a restriction, or let it set a condition key without having an effect.
  // In `names`, N stands for an index: "Tags.member.N.Key".
  Result<void> accept_only(std::string_view names) const;

  const auto& all() const { return values_; }
  const std::string* find(std::string_view name) const;
  std::string get(std::string_view name, std::string_view fallback = {}) const;
  Result<std::string> require(std::string_view name) const;  // not empty
  Result<std::uint32_t> number(std::string_view name, std::uint32_t fallback, Range range) const;
  // NAME.member.1SUFFIX, NAME.member.2SUFFIX and so on.
  std::vector<std::string> list(std::string_view name, std::string_view suffix = {}) const;
  Result<access::NamedTexts> tags() const;

 private:
  std::map<std::string, std::string, std::less<>> values_;
};

Error invalid(std::string message);

}  // namespace predastore::iam
