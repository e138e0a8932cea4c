#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

struct Job {
  std::uint64_t id = 0;
  std::string kind{};
  std::string argument{};
  std::string state{};   // One of: running, paused, done, failed, cancelled.
  std::string worker{};  // The node that last claimed the job.
  std::uint64_t claims = 0;
  std::int64_t started_ms = 0;
  std::int64_t updated_ms = 0;
  std::uint64_t items_done = 0;   // Items changed.
  std::uint64_t items_seen = 0;   // Items scanned in this pass.
  std::uint64_t items_total = 0;  // Items per pass; 0 if unknown.
  std::uint64_t bytes_done = 0;
  std::uint64_t bytes_total = 0;
  std::uint64_t errors = 0;
  std::string detail{};
  double percent = 0;
  double bytes_per_second = 0;
  std::optional<double> seconds_left{};
  std::optional<std::string> started_by{};  // Such as `operator anna`. Absent for automatic jobs.
};
BOOST_DESCRIBE_STRUCT(Job, (),
                      (id, kind, argument, state, worker, claims, started_ms, updated_ms,
                       items_done, items_seen, items_total, bytes_done, bytes_total, errors, detail,
                       percent, bytes_per_second, seconds_left, started_by))

struct JobList {
  std::vector<Job> jobs{};  // Active and recently finished jobs, sorted by id.
  std::optional<std::string> bytes_per_second{};  // The rate limit, if one is set.
};
BOOST_DESCRIBE_STRUCT(JobList, (), (jobs, bytes_per_second))

struct StartJob {
  std::string kind{};    // Required. One of: rs-migrate, rebalance.
  std::string bucket{};  // Empty for all buckets.
};
BOOST_DESCRIBE_STRUCT(StartJob, (), (kind, bucket))

struct RateLimit {
  std::optional<std::int64_t> bytes_per_second{};  // Required. 0 is unlimited.
};
BOOST_DESCRIBE_STRUCT(RateLimit, (), (bytes_per_second))

inline constexpr Endpoint<Empty, JobList> kListJobs{"GET", "/v1/jobs"};
inline constexpr Endpoint<StartJob, Job> kStartJob{"POST", "/v1/jobs"};
inline constexpr Endpoint<RateLimit, RateLimit> kSetJobRate{"PUT", "/v1/jobs/rate"};
inline constexpr Endpoint<Empty, Job> kChangeJob{"POST", "/v1/jobs/{id}/{verb}",
                                                 "pause/resume/cancel/retry"};
inline constexpr Endpoint<RateLimit, RateLimit> kSetHealRate{"PUT", "/v1/heal/rate"};

}  // namespace predastore::admin::api
