#include "meta/standby.h"

#include <algorithm>

#include "meta/client/requests.h"
#include "meta/service/answers.h"

namespace predastore::meta {
namespace {

void add_standby_pairs(StandbyDocuments::Values values,
                       google::protobuf::RepeatedPtrField<pb::Pair>& pairs) {
  for (auto& [name, value] : values) {
    pb::Pair& pair = *pairs.Add();
    pair.set_key(std::move(name));
    pair.set_value(std::move(value));
  }
}

}  // namespace

Task<Result<void>> put_standby_documents(Client* meta, StandbyDocuments documents,
                                         WriteDeadline deadline) {
  pb::PutStandbyDocuments command;
  command.set_job(documents.job.value());
  command.set_claim(documents.claim);
  command.set_bucket(std::move(documents.bucket));
  add_standby_pairs(std::move(documents.expected), *command.mutable_expected());
  for (std::string& prefix : documents.erased_prefixes)
    command.add_erased_prefixes(std::move(prefix));
  add_standby_pairs(std::move(documents.values), *command.mutable_values());
  command.set_starts_job(documents.starts_job);
  return meta->submit(std::move(command), std::move(deadline));
}

Task<Result<BucketRecord>> begin_standby(Client* meta, BucketRecord bucket, Instant deadline) {
  pb::BeginStandby command;
  command.set_bucket(std::move(bucket.name));
  WriteDeadline write{deadline};
  write.incarnation = bucket.incarnation;
  return decoded(meta->submit(std::move(command), std::move(write)));
}

Task<Result<void>> end_standby(Client* meta, BucketRecord bucket, std::int64_t keep_ms,
                               Instant deadline) {
  pb::EndStandby command;
  command.set_bucket(std::move(bucket.name));
  command.set_keep_ms(keep_ms);
  WriteDeadline write{deadline};
  write.incarnation = bucket.incarnation;
  write.import_epoch = bucket.import_epoch;
  return meta->submit(std::move(command), std::move(write));
}

Task<Result<std::vector<RetainedSummary>>> fetch_retained_summaries(Client* meta,
                                                                    std::string bucket,
                                                                    Instant deadline) {
  pb::ListRetainedStates query;
  query.set_bucket(std::move(bucket));
  PREDA_CO_TRY(const pb::RetainedStates found, co_await meta->fetch(std::move(query), deadline));
  std::vector<RetainedSummary> summaries;
  for (const pb::RetainedState& state : found.states()) {
    summaries.push_back({state.bucket(), state.versions(), state.bytes(), state.horizon_ms(),
                         state.rewound_to_ms(), state.is_rewinding(),
                         state.ended_ms() + state.keep_ms(), state.had_other_owner(),
                         state.indexed_after_ms(), state.attributes_from_ms(), state.diverged()});
  }
  std::ranges::sort(summaries, {}, &RetainedSummary::bucket);
  co_return summaries;
}

}  // namespace predastore::meta
