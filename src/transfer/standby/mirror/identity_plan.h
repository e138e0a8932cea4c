#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "access/identity/access_state.h"
#include "standby/mirror/mirror.h"

// Decides which identity records change, without I/O.
namespace predastore::standby {

struct IdentityPlan {
  // As in pb::ChangeAccess. A record is written after those that it refers to, and erased before
  // them, so that a large plan can be committed in parts.
  std::vector<std::pair<std::string, std::string>> rows{};
  MirrorNotes notes{};
};

// Makes the mirrored records those of `source`. Never changes a local record, and keeps the
// accounts in `bucket_owners`.
IdentityPlan plan_mirroring(const access::AccessState& local, const NamedValues& source,
                            const std::set<std::string>& bucket_owners);
// Makes the mirrored records local. Also adopts the options that `source` has turned on, and its
// first account's public access block and quota unless they are set here. Disables the source's
// standby keys.
IdentityPlan plan_adoption(const access::AccessState& local, const NamedValues& source);
// See demote_identities().
IdentityPlan plan_demotion(const access::AccessState& local, const std::string& root_key,
                           std::int64_t started_ms);
// For a local key that the source has copied from here: leaves a note only once it is revoked
// there.
void note_shared_key(const access::AccessState& local, const NamedValues& source,
                     const std::string& id, MirrorNotes& notes);

// For a source that lacks sign-ins that are known here. Removes from its people what those sign-ins
// have taken, until the source has a later one. Returns the users that still have it there.
std::vector<std::string> keep_grants_lost(const access::AccessState& local, NamedValues& source);

// The next four functions treat a disabled account like a disabled key.

// Updates `known`, the names of the mirrored keys that the operator has disabled. `installed` is
// the state of the source that `local` was made from.
NamedValues find_disabled_keys(const access::AccessState& local, const NamedValues& installed,
                               NamedValues known);
// For a demoted cluster: the names of its successor's enabled keys that are disabled, removed,
// rotated or shorter-lived here, unless the difference is known to come from the successor.
NamedValues find_revoked_keys(const access::AccessState& local, const NamedValues& source,
                              const Succession& succession, const Demotion& demotion);
struct DisabledNotes {
  const char* key = "";
  const char* user =
      "stays disabled. To use it, run `predastore user enable` here, after a pause or promotion";
  const char* account =
      "stays disabled. To use it, run `predastore account enable` here, after a pause or promotion";
};
// Adds a note for each key that was enabled in `source`.
void disable_keys(const NamedValues& names, NamedValues& source, MirrorNotes& notes,
                  const DisabledNotes& texts);
// `rewound` is an earlier state than `latest`. Disables its keys that the source has revoked since,
// with a note for each. Keeps the later records of revoked secrets.
void disable_revoked_keys(const NamedValues& latest, NamedValues& rewound, MirrorNotes& notes);
// Adds a note for each entity and enabled key that may have more permissions than in `latest`.
void note_restored_identities(const NamedValues& latest, const NamedValues& rewound,
                              MirrorNotes& notes);

// The possible effects of a change of the source's records.
struct IdentityChange {
  bool grants = false;
  bool revokes = false;
  bool rewind_restores_access = false;  // a rewind keeps revoked keys disabled
};
IdentityChange classify_change(const NamedValues& before, const NamedValues& after);

// By account id. Records without a valid account count as the first account's.
std::map<std::string, NamedValues> group_by_account(const NamedValues& source,
                                                    const std::string& first_account);

}  // namespace predastore::standby
