#include "standby/mirror/cluster_settings.h"

#include <utility>

#include "meta/settings.h"
#include "standby/mirror/mirror_store.h"
#include "standby/store.h"

namespace predastore::standby {
namespace {

constexpr const char* kClusterHistory = "cluster";
constexpr const char* kEncryptsValue = "encrypts";

// The latest state counts too, so that a rewind never causes plaintext.
Task<Result<bool>> source_encrypts(const MirrorContext* context, std::int64_t time_ms) {
  MirrorStore store{*context};
  PREDA_CO_TRY(const History history, co_await store.fetch_history(kClusterHistory));
  co_return history.state_at(time_ms).values[kEncryptsValue] == "1" ||
      history.state_at(0).values[kEncryptsValue] == "1";
}

// An outage of the key service is no reason to store plaintext.
Task<MirrorNotes> note_missing_key(const MirrorContext* context) {
  Result<void> key = make_error(ErrorCode::Unsupported, "this cluster has no master key");
  if (context->keys != nullptr) key = co_await context->keys->check_key("", context->deadline());
  MirrorNotes notes;
  if (!key &&
      (key.error().code == ErrorCode::Unsupported || key.error().code == ErrorCode::NotFound))
    notes.push_back(
        {"", "default encryption",
         "is on at the source, but new objects are not encrypted here: " + key.error().detail});
  co_return notes;
}

// For a source that is not known to encrypt. The history of an earlier release can have "unknown".
Task<Result<MirrorNotes>> note_unknown_encryption(const MirrorContext* context) {
  MirrorStore documents{*context};
  Store store{context->meta};
  PREDA_CO_TRY(const History history, co_await documents.fetch_history(kClusterHistory));
  PREDA_CO_TRY(const State state, co_await store.state(context->deadline()));
  PREDA_CO_TRY(const auto here,
               co_await meta::settings::kEncryptsByDefault.get(context->meta, context->deadline()));
  MirrorNotes notes;
  if (state.has_feed && here != 1 && history.state_at(0).values[kEncryptsValue] != "0")
    notes.push_back({"", "default encryption",
                     "is off here, and the source has not reported its own. If it encrypts, run "
                     "`predastore cluster set --encryption on` here"});
  co_return notes;
}

}  // namespace

Task<Result<void>> record_cluster_settings(MirrorContext context, const Overview* overview,
                                           MirrorTimes times) {
  NamedValues values;
  values[kEncryptsValue] = overview->cluster.encrypts.value_or(false) ? "1" : "0";
  MirrorStore store{context};
  co_return co_await store.record(kClusterHistory, std::move(values), times);
}

Task<Result<MirrorNotes>> preview_cluster_settings(MirrorContext context,
                                                   std::int64_t rewound_to_ms) {
  PREDA_CO_TRY(const bool encrypts, co_await source_encrypts(&context, rewound_to_ms));
  if (!encrypts) co_return co_await note_unknown_encryption(&context);
  co_return co_await note_missing_key(&context);
}

Task<Result<void>> promote_cluster_settings(MirrorContext context, std::int64_t rewound_to_ms) {
  PREDA_CO_TRY(const bool encrypts, co_await source_encrypts(&context, rewound_to_ms));
  if (!encrypts) co_return Result<void>{};
  const MirrorNotes notes = co_await note_missing_key(&context);
  MirrorStore store{context};
  PREDA_CO_CHECK(co_await store.put_notes("access/encryption", notes));
  if (!notes.empty()) co_return Result<void>{};
  co_return co_await context.meta.set_default_encryption(true, context.deadline());
}

}  // namespace predastore::standby
