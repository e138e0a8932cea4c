#include "standby/mirror/revoked_keys.h"

#include <algorithm>
#include <cstddef>
#include <string>

#include "access/identity/record.h"
#include "access/rules/revoked_secrets.h"
#include "standby/mirror/identity_plan.h"
#include "standby/mirror/mirror_store.h"
#include "standby/store.h"

namespace predastore::standby {
namespace {

constexpr const char* kRevokedKeysHistory = "revoked_keys";
// An empty history would be erased. The value is kFollowedRollbackMs, or 1 without a rollback.
constexpr const char* kComparedMark = "compared";
constexpr const char* kMissingKeyMark = "missing";  // the value of other keys is 1
constexpr const char* kMissingKeyNote =
    "stays disabled, because this cluster lacked it. If it was removed here, revoke it at the "
    "other "
    "site too. If a restore lost it, run `predastore key enable` here, after a pause or promotion";
// These texts are stored, and has_revocation_note() recognizes them.
constexpr DisabledNotes kRevokedHereNotes{
    "is revoked here, but was valid at the other site. Run `predastore key disable` there. To use "
    "it instead, run `predastore key enable` here, after a pause or promotion",
    "is disabled here, but was enabled at the other site. Run `predastore user disable` there. To "
    "use it instead, run `predastore user enable` here, after a pause or promotion",
    "is disabled here, but was enabled at the other site. Run `predastore account disable` there. "
    "To use it instead, run `predastore account enable` here, after a pause or promotion"};
constexpr const char* kLostGrantsNote =
    "has lost groups or policies in a sign-in that the other site lacks, and still has them there. "
    "Have the person sign in there, or run `predastore user disable` there";
constexpr std::size_t kSuccessionMaxBytes = std::size_t{56} << 10;  // a document has 64 KiB

// The copy has the lost history, so it relates to the source as after an unplanned promotion. Also
// adds that history's revoked secrets to `source`.
NamedValues find_lost_revocations(const access::AccessState& local, NamedValues& source,
                                  std::int64_t complete_until_ms) {
  for (const access::Record* record : local.list(meta::access_records::kRevokedSecrets)) {
    if (record->is_mirrored()) source.try_emplace(record->name, record->stored.SerializeAsString());
  }
  const Succession lost{.has_identities = true, .promoted_ms = complete_until_ms};
  NamedValues found = find_revoked_keys(local, source, lost, Demotion{.id = "unplanned"});
  std::erase_if(found, [&local](const auto& each) {
    const access::Record* own = local.find(each.first);
    return own != nullptr && !own->is_mirrored() && own->key().is_enabled();
  });
  return found;
}

NamedValues mark_missing_keys(const access::AccessState& local, const NamedValues& known,
                              NamedValues& revoked) {
  NamedValues missing;
  for (auto& [name, mark] : revoked) {
    if (known.contains(name))
      mark = known.at(name);
    else if (is_missing_key(local, name))
      mark = kMissingKeyMark;
    if (mark == kMissingKeyMark) missing.emplace(name, mark);
  }
  return missing;
}

// Must precede disable_keys(), which hides whether the source has disabled the user.
void keep_people_restricted(const access::AccessState& local, NamedValues& source,
                            MirrorNotes& notes) {
  for (std::string& name : keep_grants_lost(local, source))
    notes.push_back({"", std::move(name), kLostGrantsNote});
}

}  // namespace

bool has_revocation_note(const MirrorNotes& notes) {
  return std::ranges::any_of(notes, [](const MirrorNote& note) {
    return note.detail == kRevokedHereNotes.key || note.detail == kRevokedHereNotes.user ||
           note.detail == kRevokedHereNotes.account || note.detail == kLostGrantsNote;
  });
}

bool is_missing_key(const access::AccessState& local, const std::string& record_name) {
  return local.find(record_name) == nullptr &&
         !access::was_key_revoked(local, record_name.substr(record_name.find('/') + 1));
}

Task<Result<void>> note_lost_revocations(MirrorContext context, Origin* origin,
                                         std::int64_t complete_until_ms) {
  OriginIdentities source;
  PREDA_CO_TRY(source, co_await origin->fetch_identities(source, true));
  PREDA_CO_TRY(const auto local, co_await context.identities.latest(context.deadline()));
  PREDA_CO_TRY(MirrorNotes notes,
               co_await fetch_mirror_notes(&context.meta, context.deadline(), "access/identities"));
  const auto compare = [&] {
    const NamedValues found = find_lost_revocations(*local, source.records, complete_until_ms);
    std::erase_if(notes, [&found](const MirrorNote& note) {
      return found.contains(note.subject) || note.detail == kLostGrantsNote;
    });
    keep_people_restricted(*local, source.records, notes);
    disable_keys(found, source.records, notes, kRevokedHereNotes);
    return std::move(notes);
  };
  MirrorNotes all_notes = co_await run_blocking(context.env.blocking, compare);
  MirrorStore store{context};
  co_return co_await store.put_notes("access/identities", std::move(all_notes));
}

Task<Result<void>> add_own_keys(MirrorContext context, std::int64_t rewound_to_ms,
                                Succession* succession) {
  succession->promoted_ms = context.now_ms();
  if (!succession->has_identities) co_return Result<void>{};
  MirrorStore store{context};
  PREDA_CO_TRY(const auto names, co_await store.list_histories(kAccountHistories));
  NamedValues copied;
  for (const std::string& name : names) {
    // A damaged history must not prevent a promotion. All keys then count as copied.
    const Result<History> history = co_await store.fetch_history(name);
    if (!history && history.error().code == ErrorCode::Corruption) co_return Result<void>{};
    if (!history) co_return history.error();
    copied.merge(history->state_at(rewound_to_ms).values);
  }
  PREDA_CO_TRY(const auto local, co_await context.identities.latest(context.deadline()));
  std::size_t size_bytes = encode_json(*succession).size();
  for (const access::Record* record : local->list(meta::access_records::kKeys)) {
    if (copied.contains(record->name)) continue;
    size_bytes += 2 * record->name.size();  // with quotes and escapes
    if (size_bytes > kSuccessionMaxBytes) break;
    succession->own_keys.push_back(record->key().id());
  }
  co_return Result<void>{};
}

Task<Result<void>> keep_keys_revoked(MirrorContext context, const Rejoin* rejoin, bool is_latest,
                                     NamedValues* source, MirrorNotes* notes) {
  const auto is_key = [](const auto& record) {
    return record.first.starts_with(meta::access_records::kKeys);
  };
  // A later `start` can add the identities.
  if (std::ranges::none_of(*source, is_key)) co_return Result<void>{};
  MirrorStore store{context};
  PREDA_CO_TRY(const History history, co_await store.fetch_history(kRevokedKeysHistory));
  PREDA_CO_TRY(const auto demotion, co_await kDemotion.get(context.meta, context.deadline()));
  PREDA_CO_TRY(const auto local, co_await context.identities.latest(context.deadline()));
  PREDA_CO_TRY(const auto rollback_ms,
               co_await kFollowedRollbackMs.get(context.meta, context.deadline()));
  const NamedValues known = history.state_at(0).values;
  const std::string mark = std::to_string(rollback_ms.value_or(1));
  // Only the latest state can come from the history that follows a rollback.
  const bool compares_copies = rollback_ms ? is_latest : rejoin != nullptr;
  const bool is_first =
      compares_copies && (!known.contains(kComparedMark) || known.at(kComparedMark) != mark);
  const auto is_settled = [&](const auto& each) {
    const access::Record* own = local->find(each.first);
    return !known.contains(each.first) && (own == nullptr || own->is_mirrored());
  };
  const auto disable = [&] {
    NamedValues found;
    if (rollback_ms)
      found = find_lost_revocations(*local, *source, *rollback_ms);
    else if (rejoin != nullptr)
      found = find_revoked_keys(*local, *source, rejoin->succession, demotion.value_or(Demotion{}));
    else
      found = find_revoked_keys(*local, *source, Succession{}, Demotion{});
    if (rejoin != nullptr) found.erase(std::string{meta::access_records::kKeys} + rejoin->root_key);
    if (!is_first) std::erase_if(found, is_settled);
    if (is_latest && compares_copies) keep_people_restricted(*local, *source, *notes);
    if (!rollback_ms)
      disable_keys(mark_missing_keys(*local, known, found), *source, *notes, {kMissingKeyNote});
    disable_keys(found, *source, *notes, kRevokedHereNotes);
    return found;
  };
  NamedValues revoked = co_await run_blocking(context.env.blocking, disable);
  if (compares_copies || !known.empty()) revoked.emplace(kComparedMark, mark);
  if (revoked == known || (!is_latest && !is_first)) co_return Result<void>{};
  const MirrorTimes times{context.now_ms(), context.now_ms()};
  co_return co_await store.record(kRevokedKeysHistory, revoked, times);
}

}  // namespace predastore::standby
