#include "meta/precondition.h"

#include "base/reason.h"
#include "meta/state/applier.h"

namespace predastore::meta {

Result<void> check_precondition(const std::optional<ObjectRecord>& current,
                                const Precondition& precondition) {
  if (precondition.if_none_match_any && current) return make_error(Reason::if_none_match);
  if (!precondition.if_match) return {};
  if (!current) return make_error(Reason::no_key);
  if (*precondition.if_match != "*" && *precondition.if_match != current->etag)
    return make_error(Reason::if_match);
  return {};
}

}  // namespace predastore::meta
