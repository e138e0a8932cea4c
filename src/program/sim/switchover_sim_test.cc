// Two sites that exchange their roles.
#include <gmock/gmock.h>

#include "admin/api/retained.h"
#include "base/text.h"
#include "digest/hash.h"
#include "s3wire/dates.h"
#include "sim/testing/standby_pair.h"
#include "sim/testing/switching_site.h"

namespace predastore::sim {
namespace {

class Switchover : public ::testing::Test {
 protected:
  Switchover() {
    first_.create_versioned_bucket("old");
    EXPECT_EQ(first_.request("PUT", "/flat").status, 200U);
    const http::Headers default_type{{"content-type", "binary/octet-stream"}};
    EXPECT_EQ(first_.request("PUT", "/flat/large", std::string(200'000, 'x'), default_type).status,
              200U);
    EXPECT_EQ(second_.follow(first_), "");
    second_.catch_up();
  }

  // Returns the number of sites that accept a write.
  int write_to_both() {
    int accepted = 0;
    for (SwitchingSite* site : {standby_, source_}) {
      const std::string body = std::to_string(random_.next());
      const std::string path =
          (random_.chance(0.5) ? "/flat/k" : "/old/k") + std::to_string(random_.below(5));
      const auto reply = site->request("PUT", path, body);
      if (reply.status != 200) continue;
      ++accepted;
      acknowledged_[path] = body;
      if (path.starts_with("/old"))
        acknowledged_[path + "?versionId=" + std::string{reply.headers.get("x-amz-version-id")}] =
            body;
    }
    return accepted;
  }
  void crash_a_site() {
    first_.pass(random_.between(Duration{0ms}, Duration{1500ms}));
    (random_.chance(0.5) ? first_ : second_).crash();
  }
  // With a delay, a site crashes that long into each step, and one after it.
  void switch_over(std::optional<Duration> delay = {}) {
    const auto after_step = [&] {
      if (delay) crash_a_site();
    };
    source_->crashes_after = standby_->crashes_after = delay;
    ASSERT_EQ(source_->send(admin::api::kDemoteStandby), "");
    after_step();
    ASSERT_EQ(write_to_both(), 0);
    ASSERT_TRUE(first_.holds_within(
        60s, [&] { return standby_->send(admin::api::kPromoteStandby).empty(); }));
    after_step();
    ASSERT_THAT(source_->send(admin::api::kPromoteStandby), ::testing::HasSubstr("announced"));
    ASSERT_TRUE(standby_->reaches("promoted"));
    std::swap(source_, standby_);
    for (const auto& [path, body] : acknowledged_)
      EXPECT_EQ(source_->request("GET", path).body, body) << path;
    ASSERT_EQ(write_to_both(), 1);
    standby_->crashes_after = delay;
    ASSERT_EQ(standby_->follow(*source_), "");
    after_step();
    ASSERT_EQ(write_to_both(), 1);
    expect_equal();
  }
  void expect_equal() {
    standby_->catch_up();
    for (const char* bucket : {"flat", "old"})
      EXPECT_EQ(standby_->versions(bucket), source_->versions(bucket));
  }
  // After a promotion without a demotion.
  void return_as_standby() {
    ASSERT_TRUE(standby_->reaches("promoted"));
    std::swap(source_, standby_);
    EXPECT_THAT(standby_->follow(*source_), ::testing::HasSubstr("standby demote"));
    ASSERT_EQ(standby_->send(admin::api::kDemoteStandby), "");
    EXPECT_THAT(standby_->follow(*source_), ::testing::HasSubstr("kept as diverged"));
    ASSERT_EQ(standby_->follow(*source_, true), "");
    expect_equal();
  }

  Scheduler scheduler_{1};
  SimRandom random_{1};
  outbound::FakeNetwork network_;
  SwitchingSite first_{scheduler_, network_, 1};
  SwitchingSite second_{scheduler_, network_, 2};
  SwitchingSite* source_ = &first_;
  SwitchingSite* standby_ = &second_;
  std::map<std::string, std::string> acknowledged_;  // by path
};

TEST_F(Switchover, ten_with_crashes_lose_no_write_and_never_open_both_sites) {
  for (int round = 0; round < 10; ++round) {
    SCOPED_TRACE(round);
    for (int i = 0; i < 4; ++i) ASSERT_EQ(write_to_both(), 1);
    ASSERT_NO_FATAL_FAILURE(switch_over(250us * (1 << round)));
    for (const auto& bucket : standby_->status().buckets) {
      EXPECT_LT(bucket.bytes_copied, 100U);
      EXPECT_EQ(bucket.diverged, 0U);
    }
  }
}

TEST_F(Switchover, the_way_back_requests_no_unchanged_version) {
  const http::Headers headers{{"x-amz-tagging", "a=b"}, {"x-amz-meta-c", "d"}};
  ASSERT_EQ(first_.request("PUT", "/old/large", "x", headers).status, 200U);
  ASSERT_NO_FATAL_FAILURE(switch_over());
  EXPECT_THAT(second_.targets, ::testing::Contains(::testing::HasSubstr("versions")));
  for (const std::string& target : second_.targets)
    EXPECT_EQ(target.find("/large"), std::string::npos) << target;
}

TEST_F(Switchover, the_way_back_keeps_a_later_hold_and_names_a_later_key) {
  const auto configure = [](SwitchingSite& site, const std::string& part, const std::string& xml) {
    const http::Headers headers{{"content-md5", to_base64(as_bytes(digest::md5(xml)))}};
    EXPECT_EQ(site.request("PUT", "/locked/k?" + part, xml, headers).status, 200U);
  };
  const auto read = [this](const std::string& part) {
    return first_.request("GET", "/locked/k?" + part).body;
  };
  const std::string hold = "<LegalHold><Status>ON</Status></LegalHold>";
  const http::Headers locked{{"x-amz-bucket-object-lock-enabled", "true"}};
  ASSERT_EQ(first_.request("PUT", "/locked", "", locked).status, 200U);
  ASSERT_EQ(first_.request("PUT", "/locked/k", "x").status, 200U);
  second_.catch_up();
  first_.disconnect();
  configure(first_, "legal-hold", hold);
  const auto key = call_admin(first_.door(), admin::api::kCreateKey, {.root = true}).value();
  ASSERT_EQ(second_.send(admin::api::kPromoteStandby), "");
  ASSERT_TRUE(second_.reaches("promoted"));
  ASSERT_EQ(first_.send(admin::api::kDemoteStandby), "");
  EXPECT_THAT(first_.follow(second_), ::testing::HasSubstr(key.access_key_id));
  ASSERT_EQ(first_.follow(second_, true), "");
  first_.catch_up();
  first_.pass(2s);
  configure(second_, "tagging",
            "<Tagging><TagSet><Tag><Key>a</Key><Value>later</Value></Tag></TagSet></Tagging>");
  first_.catch_up();
  EXPECT_THAT(read("tagging"), ::testing::HasSubstr("later"));
  EXPECT_THAT(read("legal-hold"), ::testing::HasSubstr(">ON<"));

  configure(second_, "legal-hold", hold);
  first_.catch_up();
  configure(second_, "legal-hold", "<LegalHold><Status>OFF</Status></LegalHold>");
  first_.catch_up();
  EXPECT_THAT(read("legal-hold"), ::testing::HasSubstr(">OFF<"));
}

TEST_F(ThreeNodeStandby, a_node_without_a_route_does_not_take_the_source_for_lost) {
  start();
  catch_up();
  ASSERT_TRUE(call_admin(standby_.door(), admin::api::kPauseStandby));
  put("/flat/uncopied");
  const Door door = standby_.door();
  network_.cut_off(&door->host.clock);
  const auto promoted = call_admin(door, admin::api::kPromoteStandby);
  ASSERT_FALSE(promoted);
  EXPECT_THAT(promoted.error().detail, ::testing::HasSubstr("uncopied or continuing"));
}

TEST_F(Switchover, a_demotion_is_undone_only_while_the_standby_follows) {
  ASSERT_EQ(first_.send(admin::api::kDemoteStandby), "");
  EXPECT_EQ(first_.request("PUT", "/another").status, 503U);
  EXPECT_EQ(first_.request("DELETE", "/flat/large").status, 503U);
  EXPECT_EQ(first_.request("GET", "/flat/large").status, 200U);
  ASSERT_EQ(first_.send(admin::api::kPromoteStandby), "");
  EXPECT_EQ(write_to_both(), 1);

  ASSERT_EQ(first_.send(admin::api::kDemoteStandby), "");
  first_.disconnect();
  ASSERT_EQ(second_.send(admin::api::kPromoteStandby), "");
  ASSERT_TRUE(second_.reaches("promoted"));
  first_.connect();
  EXPECT_THAT(first_.send(admin::api::kPromoteStandby), ::testing::HasSubstr("not confirmed"));
  EXPECT_EQ(write_to_both(), 1);
}

TEST_F(Switchover, uncopied_writes_of_a_responding_source_prevent_a_promotion) {
  ASSERT_EQ(second_.send(admin::api::kPauseStandby), "");
  ASSERT_EQ(write_to_both(), 1);
  EXPECT_THAT(second_.send(admin::api::kPromoteStandby), ::testing::HasSubstr("standby demote"));
  ASSERT_EQ(first_.send(admin::api::kDemoteStandby), "");
  EXPECT_THAT(second_.send(admin::api::kPromoteStandby), ::testing::HasSubstr("standby resume"));
}

TEST_F(Switchover, versions_that_only_the_old_source_has_do_not_expire) {
  first_.disconnect();
  ASSERT_EQ(first_.request("PUT", "/flat/late", "only here").status, 200U);
  ASSERT_EQ(second_.send(admin::api::kPromoteStandby), "");
  ASSERT_NO_FATAL_FAILURE(return_as_standby());
  first_.connect();
  first_.pass(2s);
  ASSERT_EQ(second_.request("DELETE", "/flat/large").status, 204U);
  ASSERT_EQ(first_.send(admin::api::kSetStandbyRetention, {1}), "");
  first_.pass(30s);
  const auto kept =
      call_admin(first_.door(), admin::api::kListRetained, {}, "/v1/standby/buckets/flat/deleted")
          .value();
  ASSERT_EQ(kept.versions.size(), 1U);
  EXPECT_EQ(kept.versions[0].is_diverged, true);

  ASSERT_NO_FATAL_FAILURE(switch_over());
  ASSERT_TRUE(call_admin(first_.door(), admin::api::kRestoreRetained, {},
                         "/v1/standby/buckets/flat/restore"));
  EXPECT_EQ(first_.request("GET", "/flat/late").body, "only here");
}

TEST_F(Switchover, a_rewind_does_not_undo_the_rewind_of_an_earlier_promotion) {
  const std::int64_t good_ms = second_.catch_up();
  ASSERT_EQ(first_.request("DELETE", "/flat/large").status, 204U);
  ASSERT_EQ(first_.request("PUT", "/flat/ransom", "note").status, 200U);
  second_.catch_up();
  ASSERT_EQ(second_.send(admin::api::kPromoteStandby, {.to = s3::iso8601(good_ms)}), "");
  ASSERT_NO_FATAL_FAILURE(return_as_standby());
  ASSERT_NO_FATAL_FAILURE(switch_over());

  ASSERT_EQ(second_.send(admin::api::kRewindStandby, {s3::iso8601(second_.catch_up())}), "");
  ASSERT_TRUE(second_.reaches("paused"));
  EXPECT_EQ(second_.versions("flat"), first_.versions("flat"));
  ASSERT_EQ(second_.send(admin::api::kResumeStandby), "");
  expect_equal();
}

}  // namespace
}  // namespace predastore::sim
