#include "standby/control/undeleter.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "standby/mirror/mirror_store.h"

namespace predastore::standby {

Task<Result<void>> Undeleter::undelete(BucketRecord bucket) {
  const std::int64_t complete_ms = snapshot_.undo_after_ms();
  PREDA_CO_TRY(const std::string change, co_await describe_access_change(&bucket));
  if (change.empty()) {
    PREDA_CO_TRY(const std::int64_t owned_ms, co_await fetch_owned_since(context_, bucket));
    co_return co_await undo_deletions(&rewinder_, bucket, std::max(complete_ms, owned_ms));
  }
  MirrorNotes notes;
  notes.push_back({bucket.name, "deletions",
                   fmt::format("not undone, because {} changed around or after the complete time. "
                               "If a moved object is missing, and the bucket's present readers may "
                               "see it, remove its delete marker, or run `predastore standby "
                               "restore BUCKET --key KEY` before it expires. Also look for objects "
                               "whose deletion has not arrived",
                               change)});
  MirrorStore store{context_};
  co_return co_await store.put_notes(kDeletionsNotes + bucket.name, std::move(notes));
}

// A removal can be dated by its discovery, so its time does not show whether it preceded a change.
Task<Result<std::string>> Undeleter::describe_access_change(const BucketRecord* bucket) {
  if (snapshot_.spec->rewound_to_ms != 0) co_return std::string{};
  const std::int64_t complete_ms = snapshot_.undo_after_ms();
  const std::int64_t ordered_ms = snapshot_.withheld.ordered_until(complete_ms);
  PREDA_CO_TRY(const bool is_regranted, co_await has_changed_grants(context_, *bucket, ordered_ms));
  if (is_regranted) co_return std::string{"the bucket's grants"};

  if (!changed_accounts_) {
    PREDA_CO_TRY(changed_accounts_, co_await fetch_changed_accounts(context_, ordered_ms));
  }
  PREDA_CO_TRY(const bool is_exposed,
               co_await may_admit_any(context_, *bucket, &*changed_accounts_));
  if (!is_exposed) co_return std::string{};
  // One new key must not cause a note about every bucket.
  PREDA_CO_TRY(const bool is_affected, co_await has_deletions(&rewinder_, *bucket, complete_ms));
  co_return std::string{is_affected ? "identities" : ""};
}

}  // namespace predastore::standby
