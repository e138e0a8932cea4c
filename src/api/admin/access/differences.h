#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "access/identity/transaction.h"
#include "admin/api/access.h"

namespace predastore::admin {

// How one resource differs from its entry in a manifest. No line contains a secret.
struct Differences {
  // An empty text is the default.
  struct Values {
    std::string before;
    std::string after;
  };

  std::vector<std::string> changed{};
  std::vector<std::string> kept{};  // what the cluster has beyond the entry

  void compare(std::string_view setting, const Values& values, bool is_declared);
  void compare_secret(std::string_view setting, const Values& values, bool is_declared);
  void keep(std::string_view setting, const std::string& value);
  // Extends the resource's items of `applied`, or adds them.
  void add_to(api::AppliedChanges& applied, const char* kind, const std::string& name) const;
};

// In the largest unit that needs no rounding. Empty for 0.
std::string exact_size_text(std::uint64_t bytes);
// Such as "read logs", or else the document on one line.
std::string policy_summary(const std::string& document);

// The changes of `transaction`, and what the declared identities have beyond the manifest.
api::AppliedChanges compare_identities(const access::Transaction& transaction,
                                       const std::string& account_id,
                                       const api::Manifest& manifest);

}  // namespace predastore::admin
