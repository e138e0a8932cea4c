#include "admin/health.h"

#include <fmt/ranges.h>

namespace predastore::admin {

std::vector<FeatureHealth> collect_results(cluster::ClusterReport& report,
                                           std::vector<CheckResult> results) {
  std::vector<FeatureHealth> features;
  for (auto& [check, health] : results) {
    if (health) {
      if (!health->unknown.empty())
        report.unknown[check.subject] = fmt::to_string(fmt::join(health->unknown, "; "));
      for (Finding& finding : health->findings) cluster::remove_error_codes(finding.text);
      features.push_back(*std::move(health));
    } else if (health.error().code != ErrorCode::Unsupported) {  // below its feature level
      report.unknown[check.subject] = cluster::failure_text(health.error());
      if (check.guards_data && report.state)
        report.unverified.push_back("failed to check the " + check.subject);
    }
  }
  std::vector<Finding>& findings = features.emplace_back().findings;
  std::vector<std::string> subjects;
  for (const auto& [subject, failure] : report.unknown) {
    subjects.push_back(subject);
    findings.push_back({{.kind = cluster::ProblemKind::unknown, .resource = subject},
                        cluster::unknown_text(subject, failure),
                        false});
  }
  if (!report.state && !subjects.empty())
    findings = {{{cluster::ProblemKind::unknown},
                 cluster::unknown_text(fmt::to_string(fmt::join(subjects, ", ")),
                                       "the metadata is unavailable"),
                 false}};
  return features;
}

cluster::Verdict judge_with_features(cluster::ClusterReport report,
                                     const std::vector<FeatureHealth>& features) {
  for (const FeatureHealth& health : features) {
    for (const Finding& finding : health.findings)
      (finding.is_warning ? report.notes : report.alerts).push_back(finding.text);
    if (health.copies && health.copies->count <= judge(report).failures_left)
      report.unverified.push_back(health.copies->shortage.text);
  }
  cluster::Verdict verdict = judge(report);
  for (const FeatureHealth& health : features) {
    for (const Finding& finding : health.findings) verdict.causes[finding.text] = finding.cause;
    if (health.blocks_reads) {
      verdict.is_readable = false;
      verdict.is_impaired = true;
    }
    if (!health.copies) continue;
    for (auto& [text, cause] : verdict.causes) {
      if (text.ends_with(health.copies->shortage.text)) cause = health.copies->shortage.cause;
    }
  }
  return verdict;
}

}  // namespace predastore::admin
