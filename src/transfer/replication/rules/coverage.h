#pragma once

#include <array>
#include <functional>
#include <map>
#include <string>

#include "base/json/codec.h"
#include "env/periodic_task.h"
#include "meta/meta_service.h"
#include "meta/replication.pb.h"

namespace predastore::replication {

// What the rules of a destination do with the current objects of their bucket.
enum class Coverage : std::uint8_t {
  checking,
  complete,   // every object that they select is sent
  empty,      // the bucket has no objects
  unmatched,  // no object has the prefix of an enabled rule
  not_sent,   // they select an object that was written before them
};
constexpr std::array<std::string_view, 5> json_names(Coverage /*tag*/) {
  return {"checking", "complete", "empty", "unmatched", "not_sent"};
}

// The stored results for all destinations. A health check has no time to read them one by one.
class Coverages {
 public:
  static Task<Result<Coverages>> fetch(meta::SettingsService* meta, Instant deadline);

  // None for a deleted bucket.
  std::optional<Coverage> of(const meta::pb::Replication& replication,
                             const meta::pb::ReplicationDestination& destination) const;

 private:
  std::map<std::string, std::string> records_;
};

// On the leader: after a change of the rules, lists the bucket up to the first object that they
// leave unsent. It continues when that object is replaced or deleted.
class CoverageSurvey final : public PeriodicTask {
 public:
  // `meta` outlives this.
  CoverageSurvey(Clock& clock, meta::MetaService& meta, std::function<bool()> is_leader);

  void on_change() { has_changes_ = true; }  // of any replication
  bool is_enabled() const override { return is_leader_(); }

 private:
  Task<Result<void>> run_once() override;

  Clock& clock_;
  meta::MetaService& meta_;
  std::function<bool()> is_leader_;
  bool has_changes_ = true;
  Instant next_recheck_{};
};

}  // namespace predastore::replication
