#include "admin/checks/core_checks.h"

#include <gtest/gtest.h>

#include "cluster/testing/reports.h"
#include "env/no_files.h"
#include "env/testing/fakes.h"
#include "meta/testing/test_meta.h"

namespace predastore::admin {
namespace {

constexpr std::int64_t kDayMs = 86'400'000;

// Of a node other than the one that runs the check, at the end of day 1.
std::string severity_of(cluster::CertificateState state) {
  cluster::ClusterReport report = cluster::three_nodes();
  report.nodes[1].own = cluster::SelfReport{.certificates = std::move(state)};
  cluster::Health health;
  check_self_reported_files(report, WallTime{24h}, health);
  const std::vector<cluster::Problem>& findings = health.problems;
  if (findings.empty()) return "none";
  EXPECT_EQ(findings.size(), 1U);
  EXPECT_EQ(findings[0].subject.node, "n2");
  return findings[0].is_warning() ? "warning" : "error";
}

TEST(CertificateCheck, a_prepared_renewal_is_only_a_warning) {
  EXPECT_EQ(severity_of({.ends_ms = 10 * kDayMs}), "warning");
}

TEST(CertificateCheck, an_overdue_renewal_is_an_error) {
  EXPECT_EQ(severity_of({.ends_ms = 32 * kDayMs, .renewal_problem = "revoked"}), "none");
  EXPECT_EQ(severity_of({.ends_ms = 30 * kDayMs, .renewal_problem = "revoked"}), "error");
}

TEST(CertificateCheck, an_s3_certificate_is_a_warning_before_expiry_and_an_error_after_it) {
  EXPECT_EQ(severity_of({.s3_ends_ms = 20 * kDayMs}), "none");
  EXPECT_EQ(severity_of({.s3_ends_ms = 2 * kDayMs}), "warning");
  EXPECT_EQ(severity_of({.s3_ends_ms = 1}), "error");
}

TEST(ClassCheck, runs_only_if_a_selected_pool_is_too_small_for_some_parity) {
  const Pool hdd = Pool::parse("hdd").value();
  cluster::ClusterReport report = cluster::three_nodes();
  add_drives(report, Pool{}, {100, 100, 100});
  add_drives(report, hdd, {100, 100});
  report.selections = {{Pool{}, {1, 2}}};
  EXPECT_FALSE(may_have_weak_class(report));
  report.selections.insert({hdd, {1, 1}});
  EXPECT_TRUE(may_have_weak_class(report));
  report.selections = {{Pool{}, {2, 1}}, {hdd, {1, 1}}};
  EXPECT_FALSE(may_have_weak_class(report));
}

TEST(ClassCheck, warns_until_the_class_has_its_own_scheme) {
  fakes::TestWorld world;
  NoFiles files;
  meta::TestMeta metadata{world.env(files)};
  world.run(metadata.open());
  meta::MetaService& service = metadata.service();
  const Instant deadline = world.clock.now() + 1min;
  RingRecord small = world.run(service.topology(deadline)).value().ring;
  small.slots.resize(2);
  small.pool = Pool::parse("hdd").value();
  small.epoch = RingEpoch{};
  ASSERT_TRUE(world.run(service.new_ring(small.epoch, small, deadline)));
  StorageClass cold{.name = "STANDARD_IA", .pool = small.pool};
  ASSERT_TRUE(world.run(service.set_storage_class({cold, true, false, true}, deadline)));
  BucketRecord bucket;
  bucket.name = "photos";
  bucket.rs = {1, 2};
  ASSERT_TRUE(world.run(service.create_bucket(bucket, deadline)));

  const auto findings = world.run(check_class_parity(&service, deadline)).value().problems;
  ASSERT_EQ(findings.size(), 1U);
  EXPECT_EQ(findings[0].subject.resource, "STANDARD_IA");
  EXPECT_TRUE(findings[0].is_warning());
  cold.rs = RsConfig{1, 1};
  ASSERT_TRUE(world.run(service.set_storage_class({cold, true, false, true}, deadline)));
  EXPECT_TRUE(world.run(check_class_parity(&service, deadline)).value().problems.empty());
}

}  // namespace
}  // namespace predastore::admin
