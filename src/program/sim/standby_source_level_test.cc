// A standby whose source is below feature level 23. No cluster of this release serves there, so the
// tests change the responses of the source into those of earlier releases.
#include <gmock/gmock.h>

#include <functional>
#include <string>
#include <utility>

#include "s3wire/origin_protocol.h"
#include "sim/testing/standby_pair.h"
#include "standby/store.h"

namespace predastore::sim {
namespace {

class OldStandbySource : public StandbyPair {
 protected:
  // Edits a successful response to a request for an overview.
  using Rewrite = std::function<void(http::ResponseHead& head, std::string& body)>;
  using PageEdit = std::function<void(s3::origin::OverviewPage& page)>;

  static Rewrite editing(PageEdit edit) {
    return [edit = std::move(edit)](http::ResponseHead& /*head*/, std::string& body) {
      s3::origin::OverviewPage page;
      EXPECT_TRUE(decode_json(body, page));
      edit(page);
      body = encode_json(page);
    };
  }
  static Rewrite at_level_22() {
    return editing([](s3::origin::OverviewPage& page) {
      page.position.clear();
      page.contains_known = false;
    });
  }
  static Rewrite without_overviews(std::string server) {
    return [server = std::move(server)](http::ResponseHead& head, std::string& body) {
      head.status = 501;
      head.headers.set("Server", server);
      head.headers.set("Content-Type", "application/xml");
      body = "<Error><Code>NotImplemented</Code><Message>Not implemented</Message></Error>";
    };
  }

  static Task<void> serve_rewritten(Door gateway, Rewrite rewrite,
                                    outbound::FakeExchange* exchange) {
    co_await sleep_for(gateway->host.clock, 10ms);
    co_await ApiCluster::serve(gateway, exchange);
    if (exchange->request().target.find("=overview") == std::string::npos ||
        !exchange->is_complete || exchange->response->status != 200)
      co_return;
    std::string body{exchange->content.flatten().text()};
    rewrite(*exchange->response, body);
    exchange->response->headers.set("content-length", std::to_string(body.size()));
    exchange->content = BufferChain{Buffer::take(std::move(body))};
  }
  void rewrite_overviews(Rewrite rewrite) {
    network_.serve("source.test", source_.door()->host.process.executor(),
                   [source = &source_, rewrite = std::move(rewrite)](http::Exchange& exchange) {
                     return serve_rewritten(source->door(), rewrite,
                                            &dynamic_cast<outbound::FakeExchange&>(exchange));
                   });
  }
  void upgrade_source() { source_.set_reachable(true); }

  // The standby gets the state that 0.6.0 stores, which has no position.
  void wait_for_source(Rewrite rewrite = at_level_22()) {
    source_.set_reachable(false);
    await([](const Status& seen) { return !seen.error.empty(); });
    const Door node = standby_.door();
    standby::Store store{node.node().meta()};
    const Instant deadline = scheduler_.now() + 30s;
    standby::State state = try_run(node->host.process, store.state(deadline)).value().value();
    state.source_position.clear();
    ASSERT_TRUE(*try_run(node->host.process, store.save({}, std::move(state), deadline)));
    rewrite_overviews(std::move(rewrite));
    await([](const Status& seen) { return seen.error == standby::kSourceLevelError; });
  }
  void start_and_wait() {
    put("/flat/kept");
    start();
    catch_up();
    wait_for_source();
  }
  std::string await_pause() {
    await([](const Status& seen) { return seen.state == "paused"; });
    return status().pause_reason;
  }
  void await_promotion() {
    await([](const Status& seen) { return seen.state == "promoted"; });
  }
};

TEST_F(OldStandbySource, the_standby_waits_without_a_deletion_and_continues_after_the_upgrade) {
  put("/flat/retained");
  put("/flat/deleted");
  start();
  catch_up();
  ASSERT_TRUE(
      call_admin(standby_.door(), admin::api::kSetStandbyRetention, {.keep_deleted_seconds = 60}));
  erase("/flat/retained");
  catch_up();
  wait_for_source();
  const auto complete_ms = status().complete_until_ms;
  erase("/flat/deleted");
  put("/flat/added");
  standby_.pass(2min);
  const Status waiting = status();
  EXPECT_EQ(waiting.state, "failing");
  EXPECT_EQ(waiting.error, standby::kSourceLevelError);
  EXPECT_EQ(waiting.complete_until_ms, complete_ms);
  EXPECT_EQ(waiting.retained_versions, 1U);
  EXPECT_TRUE(has_arrived("/flat/deleted"));
  EXPECT_FALSE(has_arrived("/flat/added"));

  source_.set_reachable(false);  // while it restarts
  standby_.pass(20s);
  upgrade_source();
  expect_equal();
  EXPECT_EQ(status().error, "");
}

TEST_F(OldStandbySource, a_state_without_a_position_continues) {
  start_and_wait();
  put("/flat/added");
  upgrade_source();
  expect_equal();
}

TEST_F(OldStandbySource, a_pause_outlasts_the_upgrade_until_a_resume) {
  start_and_wait();
  ASSERT_TRUE(call_admin(standby_.door(), admin::api::kPauseStandby));
  upgrade_source();
  put("/flat/added");
  standby_.pass(10s);
  EXPECT_FALSE(has_arrived("/flat/added"));
  ASSERT_TRUE(call_admin(standby_.door(), admin::api::kResumeStandby));
  expect_equal();
}

TEST_F(OldStandbySource, another_cluster_pauses_the_standby_after_the_wait) {
  start_and_wait();
  erase("/flat/kept");
  rewrite_overviews(editing([](s3::origin::OverviewPage& page) { page.cluster.id = "other"; }));
  EXPECT_THAT(await_pause(), ::testing::HasSubstr("another cluster"));
  EXPECT_TRUE(has_arrived("/flat/kept"));
}

TEST_F(OldStandbySource, a_restore_during_the_wait_pauses_the_standby) {
  start_and_wait();
  erase("/flat/kept");
  rewrite_overviews(editing([](s3::origin::OverviewPage& page) { page.cluster.recovery += "1"; }));
  EXPECT_THAT(await_pause(), ::testing::HasSubstr("restored to an earlier state"));
  EXPECT_TRUE(has_arrived("/flat/kept"));
}

TEST_F(OldStandbySource, a_rollback_pauses_the_standby_before_the_upgrade_can_hide_it) {
  start_and_wait();
  rewrite_overviews(editing([](s3::origin::OverviewPage& page) {
    page.position.clear();
    page.cluster.recovery += "1";
  }));
  EXPECT_THAT(await_pause(), ::testing::HasSubstr("restored to an earlier state"));
  EXPECT_TRUE(has_arrived("/flat/kept"));
}

TEST_F(OldStandbySource, a_source_that_falls_below_the_level_was_rolled_back) {
  start();
  catch_up();
  rewrite_overviews(at_level_22());
  EXPECT_THAT(await_pause(), ::testing::HasSubstr("restored to an earlier state"));
}

TEST_F(OldStandbySource, a_resume_during_the_wait_accepts_no_later_change_of_the_source) {
  start_and_wait();
  rewrite_overviews(editing([](s3::origin::OverviewPage& page) {
    page.position.clear();
    page.cluster.id = "accepted";
  }));
  await_pause();
  ASSERT_TRUE(call_admin(standby_.door(), admin::api::kResumeStandby));
  standby_.pass(10s);
  EXPECT_EQ(status().error, standby::kSourceLevelError);
  upgrade_source();
  EXPECT_THAT(await_pause(), ::testing::HasSubstr("another cluster"));
}

TEST_F(OldStandbySource, a_source_without_overviews_is_listed_only_if_it_is_not_predastore) {
  put("/flat/kept");
  const admin::api::StartStandby request = source_.standby_request();
  rewrite_overviews(without_overviews("Other"));
  ASSERT_TRUE(call_admin(standby_.door(), admin::api::kStartStandby, request));
  catch_up();
  EXPECT_FALSE(status().feed);
  wait_for_source(without_overviews("Predastore"));
  erase("/flat/kept");
  standby_.pass(3min);
  EXPECT_TRUE(has_arrived("/flat/kept"));

  // Listings do not identify a cluster.
  upgrade_source();
  EXPECT_THAT(await_pause(), ::testing::HasSubstr("may be another cluster"));
  ASSERT_TRUE(call_admin(standby_.door(), admin::api::kResumeStandby));
  expect_equal();
  EXPECT_TRUE(status().feed);
}

TEST_F(OldStandbySource, a_start_is_rejected) {
  const admin::api::StartStandby request = source_.standby_request();
  for (const Rewrite& rewrite : {at_level_22(), without_overviews("Predastore")}) {
    rewrite_overviews(rewrite);
    const auto started = call_admin(standby_.door(), admin::api::kStartStandby, request);
    ASSERT_FALSE(started);
    EXPECT_THAT(started.error().detail, ::testing::HasSubstr("below feature level 23"));
  }
}

TEST_F(OldStandbySource, a_promotion_needs_no_force_if_the_source_is_lost) {
  start_and_wait();
  source_.set_reachable(false);
  ASSERT_TRUE(call_admin(standby_.door(), admin::api::kPromoteStandby));
  await_promotion();
  EXPECT_TRUE(has_arrived("/flat/kept"));
  EXPECT_EQ(standby_.request("PUT", "/flat/new", "data").status, 200U);
}

TEST_F(OldStandbySource, a_promotion_needs_no_force_if_the_source_has_no_later_writes) {
  start_and_wait();
  ASSERT_TRUE(call_admin(standby_.door(), admin::api::kPromoteStandby));
  await_promotion();
  EXPECT_TRUE(has_arrived("/flat/kept"));
}

TEST_F(OldStandbySource, a_promotion_leaves_later_writes_behind_only_with_force) {
  start_and_wait();
  put("/flat/later");
  const auto promoted = call_admin(standby_.door(), admin::api::kPromoteStandby);
  ASSERT_FALSE(promoted);
  EXPECT_THAT(promoted.error().detail, ::testing::HasSubstr("below feature level 23"));
  ASSERT_TRUE(call_admin(standby_.door(), admin::api::kPromoteStandby, {.force = true}));
  await_promotion();
  EXPECT_TRUE(has_arrived("/flat/kept"));
  EXPECT_FALSE(has_arrived("/flat/later"));
}

}  // namespace
}  // namespace predastore::sim
