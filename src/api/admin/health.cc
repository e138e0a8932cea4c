#include "admin/health.h"

#include <fmt/ranges.h>

namespace predastore::admin {

cluster::Health combine_results(const cluster::ClusterReport& report,
                                const std::vector<CheckResult>& results) {
  cluster::Health all;
  std::map<std::string, std::string> unknown = report.unknown;
  for (const auto& [check, health] : results) {
    if (health) {
      all.append(*health);
      if (!health->unknown.empty())
        unknown[check.subject] = fmt::to_string(fmt::join(health->unknown, "; "));
    } else if (health.error().code != ErrorCode::Unsupported) {  // below its feature level
      unknown[check.subject] = cluster::failure_text(health.error());
      if (check.guards_data) all.needs.push_back({cluster::NeedKind::unverified});
    }
  }
  std::vector<std::string> subjects;
  for (const auto& [subject, failure] : unknown) {
    subjects.push_back(subject);
    if (report.state) all.add_unknown(subject, failure, {.resource = subject});
  }
  if (!report.state && !subjects.empty())
    all.add_unknown(fmt::to_string(fmt::join(subjects, ", ")), "the metadata is unavailable");
  return all;
}

}  // namespace predastore::admin
