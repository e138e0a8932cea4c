#include <gtest/gtest.h>

#include "features/import/routes.h"

namespace predastore::features {
namespace {

double import_gauge(const FeatureHealth& health, const std::string& name) {
  for (const auto& family : health.metrics.families()) {
    if (family.name == "predastore_import_" + name) return family.metric.at(0).gauge.value;
  }
  return -1;
}

TEST(ImportHealth, warns_about_running_imports_only) {
  importer::ImportOverview overview{
      importer::ImportJobState::running,
      {{"ended", std::nullopt, {.error = "old"}},
       {"fine", importer::ImportSpec{}, {.started_ms = 1000, .caught_up_ms = 9000}},
       {"stuck", importer::ImportSpec{}, {.started_ms = 4000}}}};
  FeatureHealth health = judge_imports(overview, 10'000);
  EXPECT_EQ(import_gauge(health, "buckets"), 2);
  EXPECT_EQ(import_gauge(health, "lag_seconds"), 6);
  EXPECT_TRUE(health.problems.empty());

  overview.imports[2].progress.error = "connection refused";
  health = judge_imports(overview, 10'000);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_EQ(health.problems[0].text, "the import of bucket stuck is failing");

  overview.state = importer::ImportJobState::paused;
  health = judge_imports(overview, 10'000);
  EXPECT_EQ(import_gauge(health, "suspended"), 1);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_EQ(health.problems[0].text, "the import of bucket fine and 1 more is paused");
}

}  // namespace
}  // namespace predastore::features
