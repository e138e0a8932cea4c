#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "copy/source/source.h"
#include "s3wire/origin_protocol.h"
#include "standby/origin/demotion.h"

namespace predastore::standby {

using OriginBucket = s3::origin::Bucket;
using OriginChange = s3::origin::Change;
using s3::origin::ChangePage;
using s3::origin::FeedPosition;

// Identity records or bucket settings, in their stored form.
using NamedValues = std::map<std::string, std::string>;

struct Overview {
  std::int64_t requested_ms = 0;  // by the local clock
  // The overview reflects every change before this time, by the clocks of both sides.
  std::int64_t time_ms = 0;
  s3::origin::Cluster cluster{};
  std::vector<OriginBucket> buckets{};  // by name
  std::int64_t ahead_ms = 0;            // of the source's clock, at most
  std::string position{};               // in the source's timeline, after this overview
  bool contains_known = false;          // see Origin::set_known_position()
  std::uint64_t term = 0;

  // A source does not report its level, but its timeline starts at 23.
  bool is_below_required_level() const { return position.empty(); }
};

struct OriginSettings {
  std::string digest{};
  NamedValues values{};
};

struct OriginIdentities {
  std::uint64_t generation = 0;  // 0: not read yet
  NamedValues records{};
};

// Carries the requests of s3/origin/answers.h. Errors as of copy::Source. If the source does not
// know these requests: Conflict with kSourceLevelError for Predastore, and otherwise Unsupported.
class OriginTransport {
 public:
  virtual ~OriginTransport() = default;
  virtual Task<Result<std::string>> send(std::map<std::string, std::string> query) = 0;
  virtual void stop() = 0;
};

// Reads what a Predastore source offers beyond S3, and validates it. Used on one loop. Errors as of
// the transport; an invalid response is Unavailable.
class Origin {
 public:
  Origin(Clock& clock, std::unique_ptr<OriginTransport> transport);

  // Later overviews report whether the source's timeline contains this position.
  void set_known_position(std::string position) { known_position_ = std::move(position); }
  // Changes nothing at the source. None if the source is not a Predastore cluster.
  // An empty `selection` stands for all buckets.
  Task<Result<std::optional<Overview>>> fetch_overview(std::vector<std::string> selection);
  // Also keeps the feeds of these buckets recording. A bucket can still lack a position.
  Task<Result<std::optional<Overview>>> watch_overview(std::vector<std::string> selection);
  // Up to 1,000 consecutive rows. The page's time is limited by the local clock, as an overview's.
  Task<Result<ChangePage>> fetch_changes(std::string incarnation, FeedPosition from);
  // NotFound if this incarnation of the bucket is deleted.
  Task<Result<OriginSettings>> fetch_settings(OriginBucket bucket);
  // Brings `known` up to date. Without secrets, it has only the accounts.
  Task<Result<OriginIdentities>> fetch_identities(OriginIdentities known, bool has_secrets);
  Task<Result<void>> send_report(std::string report);  // see standby/origin/contacts.h
  // See standby/origin/demotion.h.
  Task<Result<bool>> claim_succession(std::string demotion, std::string standby);
  Task<Result<void>> confirm_following(std::string reopening, std::string standby);
  Task<Result<Succession>> fetch_succession();  // empty unless the source was promoted

  // As copy::Source::stop().
  void stop() { transport_->stop(); }

 private:
  Clock& clock_;
  std::unique_ptr<OriginTransport> transport_;
  std::string known_position_;
  std::shared_ptr<const std::vector<s3::origin::OverviewPage>> pages_;  // of the last overview
};

// Over HTTP. InvalidArgument for an invalid endpoint, CA or key. Opens no connection.
Result<std::unique_ptr<Origin>> make_origin(Environment env, copy::SourceSpec spec,
                                            copy::SourceOptions options = {});

}  // namespace predastore::standby
