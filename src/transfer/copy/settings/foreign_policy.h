#pragma once

#include <string>
#include <string_view>

#include "access/identity/access_state.h"
#include "copy/policy/policy_translation.h"

// Bucket policies of other stores. Errors: InvalidArgument if the text is not a policy, NoSpace if
// it is too large.
namespace predastore::copy {

// For a source whose policies mean the same as AWS's. Its accounts, users and networks are not this
// cluster's, so an Allow that names them is narrowed or dropped, and a Deny is widened where that
// is possible. A policy that needs no change keeps its text.
Result<PolicyTranslation> translate_foreign_policy(std::string_view text,
                                                   const BucketRename& bucket,
                                                   const access::AccessState& identities);

// Sorts the lists of strings, which MinIO returns in a different order each time.
Result<std::string> sort_policy_lists(std::string_view text);

// The Deny statements of a valid policy. Empty if it has none.
std::string policy_without_allows(std::string_view text);

}  // namespace predastore::copy
