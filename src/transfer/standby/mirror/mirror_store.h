#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "meta/standby.h"
#include "standby/mirror/history.h"
#include "standby/mirror/mirror.h"

namespace predastore::standby {

// After this time, every node decides with the new identities and settings.
inline constexpr Duration kAccessCacheAge = 1s;
inline constexpr const char* kAccountHistories = "account/";  // followed by the id
// Listings of notes are limited, so these names sort before the others.
inline constexpr const char* kUncopiedBucketsNotes = "absent_buckets";
inline constexpr const char* kDeletionsNotes = "absent_objects/";  // followed by the bucket
inline constexpr const char* kInexactNote =
    "the history lacks this exact time, so the state of another time is installed. Check it";

// The mirror's histories and notes. Writes are fenced by the job's claim. Used on one loop.
class MirrorStore {
 public:
  explicit MirrorStore(const MirrorContext& context) : context_(context) {}

  // Empty if there is none.
  Task<Result<History>> fetch_history(std::string name);
  Task<Result<std::vector<std::string>>> list_histories(std::string prefix);
  // Whether the latest state has this digest_of().
  Task<Result<bool>> is_latest(std::string name, std::string digest);
  // Writes nothing if `values` is the latest state. Erases a history that is empty since the
  // horizon.
  Task<Result<void>> record(std::string name, NamedValues values, MirrorTimes times);

  // Replaces the notes of this name, unless they are unchanged.
  Task<Result<void>> put_notes(std::string name, MirrorNotes notes);
  Task<Result<void>> put_if_changed(std::string key, std::string value);
  // Both return Reason::import_fenced if the job has another worker now.
  Task<Result<void>> write(meta::StandbyDocuments documents);
  Task<Result<void>> check_claim();

 private:
  const MirrorContext& context_;
};

}  // namespace predastore::standby
