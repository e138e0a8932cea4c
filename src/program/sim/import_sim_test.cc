// An import from a second cluster, while the source changes and both sides fail.
#include <set>

#include "sim/testing/import_source.h"
#include "sim/testing/seeds.h"

namespace predastore::sim {
namespace {

class SimulatedImport : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  using Status = admin::api::BucketImport;

  void change_source(int count) {
    for (int i = 0; i < count; ++i) {
      const std::string path = "/old/k" + std::to_string(random_.below(10));
      if (random_.chance(0.15)) {
        ASSERT_EQ(source_.request("DELETE", path).status, 204U);
        continue;
      }
      http::Headers headers;
      headers.add("x-amz-meta-number", std::to_string(random_.next()));
      if (random_.chance(0.3)) headers.add("x-amz-server-side-encryption", "AES256");
      ASSERT_EQ(source_.request("PUT", path, source_.random_bytes(), headers).status, 200U);
    }
  }
  void delete_imported_version() {
    if (imported_.empty()) return;
    const auto index = static_cast<std::ptrdiff_t>(random_.below(imported_.size()));
    ASSERT_EQ(source_.request("DELETE", "/old/" + *std::next(imported_.begin(), index)).status,
              204U);
  }
  void fail_and_recover() {
    target_.pass(random_.between(Duration{0ms}, Duration{3s}));
    target_.inject_fault();
    source_.set_reachable(random_.chance(0.7));
    target_.pass(random_.between(Duration{1s}, Duration{8s}));
    source_.set_reachable(true);
    target_.recover();
  }

  Result<Status> status() {
    return call_admin(target_.door(), admin::api::kGetImport, {}, "/v1/buckets/new/import");
  }
  // Returns the state after the request has ended.
  Status finish(bool accepts_deletes, bool has_fault) {
    const admin::api::FinishImport request{
        .verify = "bytes", .accept_deletes = accepts_deletes, .accept_lost_settings = true};
    Result<Status> last = ErrorCode::Internal;
    EXPECT_TRUE(target_.holds_within(60s, [&] {
      last = call_admin(target_.door(), admin::api::kFinishImport, request,
                        "/v1/buckets/new/import/finish");
      return last.has_value();
    })) << last.error().to_string();
    if (has_fault) fail_and_recover();
    EXPECT_TRUE(target_.holds_within(300s, [&] {
      last = status();
      return last && last->pending_finish_id == 0;
    }));
    return last.value();
  }

  void expect_closed_and_nothing_removed() {
    const ApiCluster::Versions present = target_.versions("new");
    for (const std::string& version : imported_) EXPECT_TRUE(present.contains(version)) << version;
    for (const auto& [version, entry] : present) imported_.insert(version);
    EXPECT_EQ(target_.request("PUT", "/new/client", "x").status, 409U);
  }
  void expect_equal_buckets() {
    const ApiCluster::Versions versions = source_.versions("old");
    EXPECT_EQ(target_.versions("new"), versions);
    for (const auto& [version, entry] : versions) {
      if (entry.starts_with("DeleteMarker")) continue;
      const auto original = source_.request("GET", "/old/" + version);
      const auto copy = target_.request("GET", "/new/" + version);
      EXPECT_TRUE(copy.status == 200 && copy.body == original.body) << version;
      for (const char* name : {"x-amz-meta-number", "x-amz-server-side-encryption"})
        EXPECT_EQ(copy.headers.get(name), original.headers.get(name)) << version;
    }
  }

  Scheduler scheduler_{GetParam()};
  SimRandom random_{GetParam()};
  outbound::FakeNetwork network_;
  ImportSource source_{scheduler_, GetParam(), network_};
  ApiCluster target_{scheduler_, GetParam(), 3, &network_};
  std::set<std::string> imported_;
};

TEST_P(SimulatedImport, nothing_is_removed_without_consent_and_the_copy_ends_equal) {
  change_source(20);
  const admin::api::ImportLimits limits{.bytes_per_second = 400'000};
  const auto started =
      call_admin(target_.door(), admin::api::kStartImport, ImportSource::import_request());
  ASSERT_TRUE(started) << started.error().to_string();
  ASSERT_TRUE(call_admin(target_.door(), admin::api::kSetImportLimits, limits));
  source_.truncated_share = 0.1;
  for (int round = 0; round < 4; ++round) {
    fail_and_recover();
    expect_closed_and_nothing_removed();
    change_source(3);
    delete_imported_version();
  }
  ASSERT_FALSE(imported_.empty());

  const Status rejected = finish(false, false);
  EXPECT_TRUE(rejected.active && rejected.finish_lacked_consent) << rejected.finish_error;
  expect_closed_and_nothing_removed();

  // A fault may end the request, and the operator then repeats it.
  Status ended = finish(true, true);
  if (ended.active) ended = finish(true, false);
  ASSERT_EQ(ended.phase, "finished") << encode_json(ended);
  expect_equal_buckets();
  EXPECT_TRUE(target_.holds_within(
      10s, [&] { return target_.request("PUT", "/new/client", "x").status == 200; }));
}

INSTANTIATE_TEST_SUITE_P(Seeds, SimulatedImport, ::testing::ValuesIn(seeds_to_run(6)),
                         ::testing::PrintToStringParamName());

}  // namespace
}  // namespace predastore::sim
