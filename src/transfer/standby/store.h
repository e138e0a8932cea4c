#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "meta/meta_service.h"
#include "meta/standby.h"
#include "standby/records.h"

namespace predastore::standby {

inline constexpr meta::Setting<std::string> kSpecDocument{"standby/spec"};
// Erasing this prefix erases the state, and all progress and comparisons of buckets.
inline constexpr std::string_view kProgressDocuments = "standby/follow/";

// Exists once the standby has followed a rollback of its source: its complete time before that.
inline constexpr meta::Setting<std::int64_t> kFollowedRollbackMs{"standby/mirror/rollback"};

// Reads and writes the standby's records. Errors as of MetaService. Used on one loop.
class Store {
 public:
  using Buckets = std::map<std::string, BucketProgress>;
  using Verifications = std::map<std::string, Verification>;
  // Edits the spec in place. It is absent if there is no standby, and is deleted if it is reset.
  using SpecChange = std::function<Result<void>(std::optional<Spec>& spec)>;

  explicit Store(meta::MetaService& meta) : meta_(meta) {}
  // Its writes fail with Reason::import_fenced once the job has another worker.
  Store(meta::MetaService& meta, const JobRecord& job)
      : meta_(meta), job_(job.id), claim_(job.claim) {}

  Task<Result<std::optional<Spec>>> spec(Instant deadline);
  // Calls `change` again if another writer intervenes. `with` is stored in the same command.
  Task<Result<void>> change_spec(SpecChange change, meta::StandbyDocuments with, Instant deadline);
  Task<Result<void>> change_spec(SpecChange change, Instant deadline);

  Task<Result<State>> state(Instant deadline);  // the defaults if none is stored
  Task<Result<Buckets>> buckets(Instant deadline);
  Task<Result<std::optional<BucketProgress>>> bucket(std::string name, Instant deadline);
  Task<Result<Verifications>> verifications(Instant deadline);
  Task<Result<std::optional<Verification>>> verification(const std::string& bucket,
                                                         Instant deadline);
  // Empty beyond the last page.
  Task<Result<copy::DifferencePage>> differences(std::string bucket, std::uint32_t page,
                                                 Instant deadline);

  Task<Result<void>> save(Buckets changed, State state, Instant deadline);
  // `added` becomes the last of `verification.pages`, unless it is empty.
  Task<Result<void>> save(const std::string& bucket, const Verification& verification,
                          const copy::DifferencePage& added, Instant deadline);

 private:
  Task<Result<void>> write(meta::StandbyDocuments documents, Instant deadline);

  meta::MetaService& meta_;
  JobId job_{};
  std::uint64_t claim_ = 0;
};

}  // namespace predastore::standby
