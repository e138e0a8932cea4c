#pragma once

#include <cstdint>

#include "standby/mirror/mirror.h"

// The source can have valid keys that are revoked here: on the way back, after it has returned to a
// snapshot, and if both sites had declared them. They stay disabled here. See
// docs/internals/switchover.md.
namespace predastore::standby {

// Whether a note reports a key, user or account that has access at the source, but has lost it
// here.
bool has_revocation_note(const MirrorNotes& notes);

// Whether the key has left no trace here. It was either removed, or lost in a restore.
bool is_missing_key(const access::AccessState& local, const std::string& record_name);

// Adds a note for each identity that has regained access at the source through a rollback. Changes
// no identity.
Task<Result<void>> note_lost_revocations(MirrorContext context, Origin* origin,
                                         std::int64_t complete_until_ms);

// At the end of a promotion, while the histories exist: sets `own_keys` and `promoted_ms`.
Task<Result<void>> add_own_keys(MirrorContext context, std::int64_t rewound_to_ms,
                                Succession* succession);

// Disables those keys in `source`, with a note for each. The first call stores their names, before
// the local records are replaced. If `source` is the latest state, a key that both sites agree on
// is followed normally from then on, and people do not regain what a later sign-in has taken.
// `rejoin` is null unless this cluster is on its way back.
Task<Result<void>> keep_keys_revoked(MirrorContext context, const Rejoin* rejoin, bool is_latest,
                                     NamedValues* source, MirrorNotes* notes);

}  // namespace predastore::standby
