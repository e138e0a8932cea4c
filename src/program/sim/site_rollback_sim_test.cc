// Either site returns to a snapshot of all its machines, before or during a switchover. An operator
// then follows the status until one site follows the other again.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <array>
#include <set>

#include "admin/api/retained.h"
#include "meta/settings.h"
#include "sim/testing/seeds.h"
#include "sim/testing/switching_site.h"

namespace predastore::sim {
namespace {

class SiteRollback : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  static constexpr std::array kBuckets{"flat", "old"};  // the second is versioned
  enum class Step : std::uint8_t { write, demote, promote, await_promotion, follow };
  static constexpr std::array kSteps{
      Step::write,           Step::write, Step::write,  Step::demote, Step::promote,
      Step::await_promotion, Step::write, Step::follow, Step::write,  Step::write};
  struct Disks {
    std::vector<std::shared_ptr<SimDisk::Inode>> images{};
    std::set<std::string> etags{};
  };

  void SetUp() override {
    // The test's key must stay local when a former source follows its successor.
    for (SwitchingSite* site : sites_) {
      const Door door = site->door();
      const std::string id = ApiCluster::kKeyId;
      auto put =
          meta::settings::kDeclaredRootKey.put(door.node().meta(), id, scheduler_.now() + 30s);
      ASSERT_TRUE(try_run(door->host.process, std::move(put)).value());
    }
    first_.create_versioned_bucket("old");
    ASSERT_EQ(first_.request("PUT", "/flat").status, 200U);
    write_some(first_);
    ASSERT_EQ(second_.follow(first_), "");
    second_.catch_up();
  }

  SwitchingSite& other_than(const SwitchingSite& site) {
    return &site == &first_ ? second_ : first_;
  }
  static std::int64_t now_ms(SwitchingSite& site) {
    return site.door()->host.clock.wall_now().time_since_epoch().count();
  }
  static bool is_standby(SwitchingSite& site) {
    const std::string state = site.status().state;
    return state != "none" && state != "promoted" && state != "demoted";
  }
  static std::string unquoted(std::string_view etag) {
    std::string text{etag};
    std::erase(text, '"');
    return text;
  }
  void pass_up_to(Duration time) { first_.pass(random_.between(Duration{0ms}, time)); }

  // ---- Clients

  void write(SwitchingSite& site) {
    const bool is_versioned = random_.chance(0.5);
    const std::string key = fmt::format("k{}", random_.below(6));
    const std::string path = (is_versioned ? "/old/" : "/flat/") + key;
    const bool is_deletion = random_.chance(0.15);
    std::string body = std::to_string(random_.next());
    if (random_.chance(0.3)) body.resize(50'000, 'x');
    const std::string replaced = unquoted(site.request("HEAD", path).headers.get("etag"));
    const auto reply = is_deletion ? site.request("DELETE", path) : site.request("PUT", path, body);
    if (reply.status / 100 != 2) return;
    changed_ms_ = now_ms(site);
    if (is_versioned)
      written_ms_[fmt::format("{}?versionId={}", key, reply.headers.get("x-amz-version-id"))] =
          changed_ms_;
    else
      required_.erase(replaced);
    if (is_deletion) return;
    const std::string etag = unquoted(reply.headers.get("etag"));
    bodies_[etag] = body;
    required_.insert(etag);
  }
  void write_some(SwitchingSite& site) {
    for (std::uint64_t left = 2 + random_.below(8); left > 0; --left) {
      pass_up_to(150ms);
      write(site);
    }
  }

  // ---- What the sites hold

  static std::vector<admin::api::RetainedVersion> retained(SwitchingSite& site,
                                                           const char* bucket) {
    const auto listed = call_admin(site.door(), admin::api::kListRetained, {},
                                   fmt::format("/v1/standby/buckets/{}/deleted", bucket));
    EXPECT_FALSE(listed.value().next_token);
    return listed->versions;
  }
  // Of acknowledged writes, whether live or retained.
  std::set<std::string> held_etags(SwitchingSite& site) {
    std::string listing;
    for (const char* bucket : kBuckets) {
      for (const auto& [name, entry] : site.versions(bucket)) listing += entry;
      for (const auto& version : retained(site, bucket)) listing += version.etag;
    }
    std::set<std::string> etags;
    for (const auto& [etag, body] : bodies_) {
      if (listing.find(etag) != std::string::npos) etags.insert(etag);
    }
    return etags;
  }
  void read_and_restore(SwitchingSite& site, std::set<std::string>& bodies) {
    const std::string saved = &site == &first_ ? "saved-first" : "saved-second";
    ASSERT_EQ(site.request("PUT", "/" + saved).status, 200U);
    for (const char* bucket : kBuckets) {
      for (const auto& [name, entry] : site.versions(bucket))
        bodies.insert(site.request("GET", fmt::format("/{}/{}", bucket, name)).body);
      for (const auto& version : retained(site, bucket)) {
        if (!required_.contains(unquoted(version.etag))) continue;
        // No client deletes a version of this bucket, so a copy that expires does not count.
        if (std::string_view{bucket} == "old" && !version.is_diverged.has_value()) continue;
        const admin::api::RestoreRetained wanted{.select = {.key = version.key},
                                                 .id = version.id,
                                                 .into = fmt::format("{}-{}-", bucket, version.id),
                                                 .to_bucket = saved};
        const auto restored = call_admin(site.door(), admin::api::kRestoreRetained, wanted,
                                         fmt::format("/v1/standby/buckets/{}/restore", bucket));
        ASSERT_TRUE(restored) << restored.error().detail;
        const std::string path = fmt::format("/{}/{}{}", saved, wanted.into, version.key);
        bodies.insert(site.request("GET", path).body);
      }
    }
  }

  // Returns whether `site` is a healthy standby that claims to have every change. One whose time
  // precedes the rollback has not reached its source since.
  bool check_complete_time(SwitchingSite& site) {
    const auto status = site.status();
    const std::int64_t complete_ms = status.complete_until_ms.value_or(0);
    if (status.state != "following" || status.degraded || complete_ms <= rolled_back_ms_)
      return false;
    SwitchingSite& source = other_than(site);
    const auto here = site.versions("old");
    const auto there = source.versions("old");
    for (const auto& [name, time_ms] : written_ms_) {
      EXPECT_TRUE(time_ms >= complete_ms || here.contains(name) == there.contains(name)) << name;
    }
    if (complete_ms <= changed_ms_) return false;
    for (const char* bucket : kBuckets) EXPECT_EQ(site.versions(bucket), source.versions(bucket));
    return true;
  }
  // Until each standby has caught up, or shows that it cannot.
  void await_verdicts() {
    for (SwitchingSite* site : sites_) {
      const auto has_verdict = [&] {
        const auto status = site->status();
        if (status.state == "promoting" || status.state == "resuming") return false;
        return !is_standby(*site) || check_complete_time(*site) || status.degraded;
      };
      first_.pass(3s);
      ASSERT_TRUE(site->holds_within(90s, has_verdict)) << encode_json(site->status());
    }
  }

  // ---- The accident

  void perform(Step step) {
    switch (step) {
      case Step::write: write_some(is_standby(second_) ? first_ : second_); break;
      case Step::demote: ASSERT_EQ(first_.send(admin::api::kDemoteStandby), ""); break;
      case Step::promote: ASSERT_EQ(second_.send(admin::api::kPromoteStandby), ""); break;
      case Step::await_promotion: ASSERT_TRUE(second_.reaches("promoted")); break;
      case Step::follow: ASSERT_EQ(first_.follow(second_), ""); break;
    }
    for (SwitchingSite* site : sites_) check_complete_time(*site);
    if (random_.chance(0.6)) pass_up_to(4s);
  }
  Disks take_snapshot(SwitchingSite& site) {
    Disks disks{.etags = held_etags(site)};
    for (std::size_t i = 0; i < node_count_; ++i)
      disks.images.push_back(site.machines().disk(i).snapshot());
    return disks;
  }
  // Clients reach the restored site before the other site does.
  void roll_back(SwitchingSite& site, const Disks& disks, bool stops_other) {
    SwitchingSite& other = other_than(site);
    site.disconnect();
    site.power_off();
    required_ = held_etags(other);
    required_.insert(disks.etags.begin(), disks.etags.end());
    const ApiCluster::Versions untouched = other.versions("old");
    rolled_back_ms_ = now_ms(other);
    if (stops_other) {
      other.disconnect();
      other.power_off();
    }
    for (std::size_t i = 0; i < node_count_; ++i)
      site.machines().disk(i).roll_back(disks.images[i], NodeProgram::kDataDirectory);
    site.power_on();
    for (std::uint64_t left = random_.below(4); left > 0; --left) write_some(site);
    if (stops_other) other.power_on();
    write_some(other);
    ASSERT_NO_FATAL_FAILURE(await_verdicts());
    const ApiCluster::Versions kept = other.versions("old");
    for (const auto& [name, entry] : untouched) EXPECT_TRUE(kept.contains(name)) << name;
  }

  // ---- The operator

  static void promote(SwitchingSite& site, const admin::api::PromoteStandby& request) {
    ASSERT_EQ(site.send(admin::api::kPromoteStandby, request), "");
    ASSERT_TRUE(site.reaches("promoted"));
  }
  void switch_to(SwitchingSite& standby, bool has_diverged) {
    SwitchingSite& source = other_than(standby);
    ASSERT_EQ(source.send(admin::api::kDemoteStandby), "");
    admin::api::PromoteStandby request;
    if (has_diverged) {
      ASSERT_NE(standby.send(admin::api::kPromoteStandby), "");
      request.diverged = true;
      const auto status = standby.status();
      request.force =
          !status.complete_until_ms ||
          std::ranges::count(status.problems, "reads", &admin::api::StandbyProblem::key) > 0;
    }
    ASSERT_NO_FATAL_FAILURE(promote(standby, request));
    for (const char* bucket : kBuckets)
      EXPECT_TRUE(has_diverged || standby.versions(bucket) == source.versions(bucket)) << bucket;
    ASSERT_EQ(source.follow(standby, has_diverged), "");
  }
  // Only the second site can have lost a promotion, and only the first one a demotion.
  void take_next_action() {
    SwitchingSite& standby = is_standby(first_) ? first_ : second_;
    SwitchingSite& source = other_than(standby);
    if (!is_standby(standby)) {
      ASSERT_EQ(first_.send(admin::api::kDemoteStandby), "");
      ASSERT_EQ(first_.follow(second_, true), "");
    } else if (is_standby(source)) {
      promote(first_, {.force = true, .diverged = true});
    } else if (standby.status().state == "paused") {
      ASSERT_EQ(standby.status().source_rolled_back, true);
      if (random_.chance(0.5)) return switch_to(standby, true);
      ASSERT_EQ(standby.send(admin::api::kResumeStandby), "");
    } else {
      ASSERT_EQ(standby.follow(source), "");  // its key is newer than the snapshot, or disabled
    }
  }
  // Null unless a healthy standby follows a site that is not a standby.
  SwitchingSite* settled_standby() {
    for (SwitchingSite* site : sites_) {
      if (!is_standby(other_than(*site)) && check_complete_time(*site)) return site;
    }
    return nullptr;
  }

  const std::size_t node_count_ = GetParam() % 3 == 0 ? 3 : 1;
  Scheduler scheduler_{GetParam()};
  SimRandom random_{GetParam()};
  outbound::FakeNetwork network_;
  SwitchingSite first_{scheduler_, network_, 1, node_count_};
  SwitchingSite second_{scheduler_, network_, 2, node_count_};
  const std::array<SwitchingSite*, 2> sites_{&first_, &second_};
  std::map<std::string, std::string> bodies_;       // of acknowledged writes, by ETag
  std::set<std::string> required_;                  // ETags that must stay readable or restorable
  std::map<std::string, std::int64_t> written_ms_;  // of the versions of "old"
  std::int64_t changed_ms_ = 0;
  std::int64_t rolled_back_ms_ = 0;
};

// Twelve consecutive seeds cover both sites and sizes, with the other site running and stopped.
TEST_P(SiteRollback, loses_no_write_that_a_site_holds_and_no_healthy_standby_differs) {
  SwitchingSite& victim = *sites_[GetParam() % 2];
  const bool stops_other = GetParam() / 2 % 2 == 1;
  const std::uint64_t last_step = random_.below(kSteps.size());
  const std::uint64_t first_lost_step = random_.below(last_step + 1);
  SCOPED_TRACE(fmt::format("site {} loses the steps {} to {}", 1 + GetParam() % 2, first_lost_step,
                           last_step));
  Disks disks;
  for (std::uint64_t step = 0; step <= last_step; ++step) {
    if (step == first_lost_step) disks = take_snapshot(victim);
    ASSERT_NO_FATAL_FAILURE(perform(kSteps[step]));
  }
  ASSERT_NO_FATAL_FAILURE(roll_back(victim, disks, stops_other));

  SwitchingSite* standby = settled_standby();
  for (int actions = 0; standby == nullptr; standby = settled_standby()) {
    ASSERT_LT(actions++, 6) << encode_json(first_.status()) << encode_json(second_.status());
    ASSERT_NO_FATAL_FAILURE(take_next_action());
    ASSERT_NO_FATAL_FAILURE(await_verdicts());
  }
  write_some(other_than(*standby));
  ASSERT_NO_FATAL_FAILURE(switch_to(*standby, false));
  other_than(*standby).catch_up();
  EXPECT_NE(settled_standby(), nullptr);

  std::set<std::string> found;
  for (SwitchingSite* site : sites_) ASSERT_NO_FATAL_FAILURE(read_and_restore(*site, found));
  ASSERT_FALSE(required_.empty());
  for (const std::string& etag : required_) EXPECT_TRUE(found.contains(bodies_.at(etag))) << etag;
}

INSTANTIATE_TEST_SUITE_P(Seeds, SiteRollback, ::testing::ValuesIn(seeds_to_run(36)),
                         ::testing::PrintToStringParamName());

}  // namespace
}  // namespace predastore::sim
