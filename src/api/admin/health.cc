#include "admin/health.h"

namespace predastore::admin {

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
    if (health.blocks_reads) verdict.is_readable = false;
    if (!health.copies) continue;
    for (auto& [text, cause] : verdict.causes) {
      if (text.ends_with(health.copies->shortage.text)) cause = health.copies->shortage.cause;
    }
  }
  return verdict;
}

}  // namespace predastore::admin
