#pragma once

#include <prometheus/metric_family.h>

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/health/verdict.h"
#include "cluster/keys/key_health.h"
#include "http/server.h"
#include "shard/store/shard_store.h"

namespace predastore::importer {
struct ImportHealth;
}  // namespace predastore::importer

namespace predastore::admin {

// What only this process knows of itself.
struct LocalNumbers {
  std::string version;
  shard::DriveStatus drive;  // of all drives together
  std::vector<shard::DriveInfo> drives;
  http::ServerStats s3;
  std::uint64_t raft_term = 0;
  std::uint64_t raft_commit_index = 0;
  std::uint64_t raft_applied_index = 0;
  bool is_raft_leader = false;
  std::uint64_t resident_memory_bytes = 0;
  double cpu_seconds = 0;
  std::uint64_t open_files = 0;
  std::uint64_t dropped_log_lines = 0;
  std::uint64_t access_log_lines_lost = 0;
  std::uint64_t audit_lines_lost = 0;
  std::uint64_t rate_limited_requests = 0;
  std::int64_t certificate_ends_ms = 0;
  std::int64_t s3_certificate_ends_ms = 0;  // 0 without HTTPS
  std::string certificate_renewal_problem;
  repair::UpkeepStatus upkeep;
  repair::HealStatus heal;
  std::vector<prometheus::MetricFamily> more;  // of the S3 face, as they are
};

// The answer of GET /metrics, in Prometheus' text format. The names are those of
// docs/reference/command_line.md; what needs a look at other nodes is as they answered just now.
std::string metrics_text(const cluster::ClusterReport& report, const cluster::Verdict& verdict,
                         const LocalNumbers& local,
                         const std::optional<cluster::KeyHealth>& keys = {},
                         const importer::ImportHealth* imports = nullptr);

}  // namespace predastore::admin
