#include "replication/rules/coverage.h"

#include <fmt/format.h>

#include <map>
#include <set>
#include <utility>

#include "base/text.h"
#include "digest/hash.h"
#include "meta/state/replication_rows.h"
#include "replication/rules/store.h"

namespace predastore::replication {

// See docs/internals/formats/metadata.md.
struct SurveyRecord {
  std::uint64_t generation = 0;  // of the destination
  std::string rules{};           // a digest
  Coverage coverage{};
  std::string cursor{};  // no unsent object has this key or a lower one
};
BOOST_DESCRIBE_STRUCT(SurveyRecord, (), (generation, rules, coverage, cursor))

namespace {

using Destination = meta::pb::ReplicationDestination;

constexpr meta::Setting<std::string> kSurveys{"replication/coverage/"};
constexpr Duration kSurveyTimeout = 5s;
constexpr Duration kSurveyRecheckInterval = 10s;
constexpr std::uint32_t kSurveyPageKeys = 1000;
constexpr int kSurveyPagesPerRun = 10;

std::string survey_id(const meta::pb::Replication& replication, const Destination& destination) {
  return fmt::format("{}-{}", replication.incarnation(), destination.id());
}

// An absent or unreadable record starts a new survey.
SurveyRecord survey_in(std::string_view text) {
  SurveyRecord record;
  return decode_json(text, record) ? record : SurveyRecord{};
}

// One step for one destination.
struct SurveyStep {
  meta::MetaService& meta;
  const std::string& bucket;
  const Destination& destination;
  Instant deadline;
  SurveyRecord record;
  meta::pb::ReplicationRules rules{};

  Task<Result<void>> run() {
    const std::string name{meta::kReplicationDocument};
    PREDA_CO_TRY(const auto document, co_await meta.get_bucket_document(bucket, name, deadline));
    PREDA_CO_TRY(rules, rules_for(document.value.value_or(""), destination));
    const std::string fingerprint = to_hex(as_bytes(digest::sha256(rules.SerializeAsString())));
    // A generation that was missed may have had other rules.
    if (fingerprint != record.rules || destination.generation() > record.generation + 1)
      record = {.rules = fingerprint};
    record.generation = destination.generation();
    if (record.coverage == Coverage::complete) co_return Result<void>{};
    PREDA_CO_TRY(record.coverage, co_await examine());
    co_return Result<void>{};
  }

  Task<Result<Coverage>> examine() {
    if (destination.scan().scope().has_inherited()) co_return Coverage::checking;
    meta::ListQuery first{bucket, {}, {}, {}, 1};
    PREDA_CO_TRY(meta::ListPage page, co_await meta.list_objects(first, deadline));
    if (page.objects.empty()) co_return Coverage::empty;
    for (const meta::pb::ReplicationRule& rule : rules.rules()) {
      first.prefix = rule.prefix();
      PREDA_CO_TRY(page, co_await meta.list_objects(first, deadline));
      if (!page.objects.empty()) co_return co_await find_unsent();
    }
    co_return Coverage::unmatched;
  }

  Task<Result<Coverage>> find_unsent() {
    std::set<std::string> prefixes;
    for (const meta::pb::ReplicationRule& rule : rules.rules()) {
      if (!rule.sends_existing()) prefixes.insert(rule.prefix());
    }
    int full_pages = 0;
    for (auto prefix = prefixes.begin(); prefix != prefixes.end();) {
      // Usually the first object is the one that the last step has found.
      const meta::ListQuery query{
          bucket, *prefix, {}, record.cursor, full_pages == 0 ? 1 : kSurveyPageKeys};
      PREDA_CO_TRY(const meta::ListPage page, co_await meta.list_objects(query, deadline));
      for (const meta::ListedObject& object : page.objects) {
        if (is_unsent(object)) co_return Coverage::not_sent;
        record.cursor = object.key;
      }
      if (!page.is_truncated)
        ++prefix;
      else if (++full_pages > kSurveyPagesPerRun)
        co_return Coverage::checking;
    }
    co_return Coverage::complete;
  }

  // Replicas are not sent on by design.
  bool is_unsent(const meta::ListedObject& object) const {
    const auto* rule = meta::find_sending_rule(rules, destination.id(), object.key, object.record);
    return rule != nullptr && !rule->sends_existing() &&
           meta::find_mark(object.record, destination.id()) == nullptr &&
           !object.record.user_metadata.contains(kReplicaMetadata);
  }
};

}  // namespace

Task<Result<Coverages>> Coverages::fetch(meta::SettingsService* meta, Instant deadline) {
  Coverages all;
  PREDA_CO_TRY(const auto members, co_await kSurveys.list(*meta, deadline));
  all.records_.insert(members.begin(), members.end());
  co_return all;
}

std::optional<Coverage> Coverages::of(const meta::pb::Replication& replication,
                                      const Destination& destination) const {
  if (replication.is_bucket_deleted()) return std::nullopt;
  const auto found = records_.find(survey_id(replication, destination));
  if (found == records_.end()) return Coverage::checking;
  const SurveyRecord record = survey_in(found->second);
  return record.generation < destination.generation() ? Coverage::checking : record.coverage;
}

CoverageSurvey::CoverageSurvey(Clock& clock, meta::MetaService& meta,
                               std::function<bool()> is_leader)
    : PeriodicTask(clock, {.name = "replication-survey", .interval = 1s}),
      clock_(clock),
      meta_(meta),
      is_leader_(std::move(is_leader)) {}

// A failing bucket does not keep the others from their survey.
Task<Result<void>> CoverageSurvey::run_once() {
  const auto deadline = [this] { return clock_.now() + kSurveyTimeout; };
  const bool rechecks = clock_.now() >= next_recheck_;
  if (!std::exchange(has_changes_, false) && !rechecks) co_return Result<void>{};
  if (rechecks) next_recheck_ = clock_.now() + kSurveyRecheckInterval;
  PREDA_CO_TRY(const auto members, co_await kSurveys.list(meta_, deadline()));
  PREDA_CO_TRY(const auto list, co_await meta::fetch_replications(meta_, deadline()));
  std::map<std::string, std::string> unused{members.begin(), members.end()};
  Result<void> outcome;
  for (const meta::pb::Replication& replication : list.replications()) {
    for (const Destination& destination : replication.destinations()) {
      if (is_stopping() || !is_leader_()) co_return outcome;
      if (replication.is_bucket_deleted() || destination.is_removed()) continue;
      const std::string id = survey_id(replication, destination);
      const std::string stored = unused[id];
      unused.erase(id);
      SurveyStep step{meta_, replication.bucket(), destination, deadline(), survey_in(stored)};
      const Coverage known = step.record.coverage;
      const bool is_settled = rechecks ? known == Coverage::complete : known != Coverage::checking;
      if (is_settled && step.record.generation == destination.generation()) continue;
      Result<void> done = co_await step.run();
      const std::string text = encode_json(step.record);
      if (done && text != stored) done = co_await kSurveys.put(meta_, text, deadline(), id);
      if (!done) outcome = done;
      if (step.record.coverage == Coverage::checking) has_changes_ = true;
    }
  }
  for (const auto& entry : unused) {
    const meta::SettingChange removal{kSurveys.key(entry.first), entry.second, {}};
    PREDA_CO_CHECK(co_await meta_.change_setting(removal, deadline()));
  }
  co_return outcome;
}

}  // namespace predastore::replication
