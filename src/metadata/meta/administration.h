#pragma once

namespace predastore::meta {

// The setting that says whose certificates may administer the cluster. A cluster that is made has
// it from the start; one of the first feature level has none, which means kByNodes.
inline constexpr const char* kAdministeredBy = "admin.by";
inline constexpr const char* kByNodes = "nodes";          // nodes as well as operators
inline constexpr const char* kByOperators = "operators";  // and nobody else

// The common prefix of that setting and of settings::kRevokedBy.
inline constexpr const char* kAllOfAdministration = "admin.";

// The document of a bucket whose Reed-Solomon scheme somebody chose: an automatic one does not
// change it.
inline constexpr const char* kChosenRs = "rs.chosen";

}  // namespace predastore::meta
