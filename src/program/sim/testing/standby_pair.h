#pragma once

#include <algorithm>
#include <limits>
#include <set>

#include "sim/testing/import_source.h"

namespace predastore::sim {

// The source has the unversioned bucket "flat" and the versioned bucket "old".
class StandbyPair : public ::testing::Test {
 protected:
  using Status = admin::api::StandbyStatus;
  static constexpr std::int64_t kStillCurrent = std::numeric_limits<std::int64_t>::max();
  struct KeyState {
    std::string etag{};                     // empty: absent
    std::int64_t ended_ms = kStillCurrent;  // at the latest
  };
  struct Write {
    std::map<std::string, std::string> etags{};  // by path
    std::int64_t ended_ms = 0;
  };

  explicit StandbyPair(std::uint64_t seed = 1, std::size_t nodes = 1)
      : scheduler_(seed),
        random_(seed),
        source_(scheduler_, seed, network_),
        standby_(scheduler_, seed, nodes, &network_) {
    EXPECT_EQ(source_.request("PUT", "/flat").status, 200U);
  }

  std::int64_t now_ms() { return source_.door()->host.clock.wall_now().time_since_epoch().count(); }
  void record(const std::string& path, std::string etag) {
    std::vector<KeyState>& states = history_.try_emplace(path, 1).first->second;
    states.back().ended_ms = now_ms();
    writes_.push_back({{{path, etag}}, now_ms()});
    states.push_back({std::move(etag)});
  }
  std::string put(const std::string& path, std::string bytes = {}) {
    if (bytes.empty()) bytes = std::to_string(random_.next());
    const auto reply = source_.request("PUT", path, std::move(bytes));
    EXPECT_EQ(reply.status, 200U) << reply.body;
    record(path, std::string{reply.headers.get("etag")});
    return history_[path].back().etag;
  }
  void erase(const std::string& path) {
    EXPECT_EQ(source_.request("DELETE", path).status, 204U);
    record(path, {});
  }
  void rename(const std::string& from, const std::string& to) {
    const auto reply = source_.request("PUT", to + "?renameObject", {},
                                       {{"x-amz-rename-source", from.substr(from.rfind('/'))}});
    EXPECT_EQ(reply.status, 200U) << reply.body;
    record(to, history_[from].back().etag);
    record(from, {});
    writes_.pop_back();  // a rename is atomic
    writes_.back().etags[from];
  }

  void start(std::uint64_t bytes_per_second = 0) {
    admin::api::StartStandby request = source_.standby_request();
    request.limits.bytes_per_second = bytes_per_second;
    const auto started = call_admin(standby_.door(), admin::api::kStartStandby, request);
    ASSERT_TRUE(started) << started.error().to_string();
  }
  // Also checks that the time never goes back.
  Status status() {
    const auto fetched = call_admin(standby_.door(), admin::api::kGetStandby);
    if (!fetched) return {};
    EXPECT_GE(fetched->complete_until_ms.value_or(0), complete_ms_);
    complete_ms_ = fetched->complete_until_ms.value_or(0);
    return *fetched;
  }
  void await(const std::function<bool(const Status&)>& condition, Duration time = 120s) {
    ASSERT_TRUE(standby_.holds_within(time, [&] { return condition(status()); }))
        << encode_json(status());
  }
  void catch_up() {
    await([time_ms = now_ms()](const Status& seen) { return seen.complete_until_ms > time_ms; });
  }
  void await_withheld_reads() {
    await([](const Status& seen) {
      return std::ranges::count(seen.problems, "reads", &admin::api::StandbyProblem::key) > 0;
    });
  }
  void expect_equal() {
    catch_up();
    for (const char* bucket : {"flat", "old"})
      EXPECT_EQ(standby_.versions(bucket), source_.versions(bucket));
  }
  // Returns the number of differences.
  std::uint64_t await_verification() {
    await([](const Status& seen) {
      return std::ranges::all_of(seen.buckets, [&](const auto& each) {
        return each.verification && each.verification->id == seen.verify_id &&
               each.verification->ended;
      });
    });
    std::uint64_t count = 0;
    for (const auto& each : status().buckets) count += each.verification.value().differences;
    return count;
  }
  std::uint64_t verify() {
    EXPECT_TRUE(call_admin(standby_.door(), admin::api::kVerifyStandby, {.level = "bytes"}));
    return await_verification();
  }
  // Of the standby's first node.
  void damage_shards() {
    SimDisk& disk = standby_.machines().disk(0);
    for (const std::string& path : disk.file_paths()) {
      if (path.find("/shards/") == std::string::npos) continue;
      for (std::uint64_t at = 20'000; at < 1'000'000 && disk.flip_bit(path, at);) at += 20'000;
    }
  }
  bool has_arrived(const std::string& path) { return standby_.request("HEAD", path).status == 200; }
  std::string read_anonymously(const std::string& path) {
    const Door gateway = standby_.door();
    outbound::FakeExchange exchange{outbound::parse_url("https://localhost" + path).value(),
                                    {"GET", {}, {{"host", "localhost"}}, {}}};
    const Instant deadline = scheduler_.now() + 10min;
    EXPECT_TRUE(try_run(gateway->host.process, ApiCluster::serve(gateway, &exchange), deadline));
    return std::string{exchange.content.flatten().text()};
  }
  // Of the bucket "flat". No other object is public.
  void publish(const std::string& prefix) {
    ASSERT_EQ(source_.request("DELETE", "/flat?publicAccessBlock").status, 204U);
    const std::string policy = R"({"Statement": {"Effect": "Allow", "Principal": "*",
        "Action": "s3:GetObject", "Resource": "arn:aws:s3:::flat/)" +
                               prefix + R"(*"}})";
    ASSERT_EQ(source_.request("PUT", "/flat?policy", policy).status, 204U);
  }

  // Whether the bucket equals a state of the source that is not older than its complete time, apart
  // from the keys that the status names.
  bool is_state_of_source(const Status& promoted, const admin::api::StandbyBucket& bucket) {
    const std::string prefix = "/" + bucket.bucket + "/";
    std::map<std::string, std::string> found;
    for (const auto& [path, states] : history_) {
      if (path.starts_with(prefix))
        found[path] = standby_.request("HEAD", path).headers.get("etag");
    }
    for (const auto& problem : promoted.problems) {
      if (problem.kind == "inexact") found.erase("/" + problem.bucket + "/" + problem.key);
    }
    std::map<std::string, std::string> source;
    for (const auto& [path, etag] : found) source[path];
    for (const Write& write : writes_) {
      if (source == found && write.ended_ms >= bucket.complete_until_ms) return true;
      for (const auto& [path, etag] : write.etags) {
        if (source.contains(path)) source[path] = etag;
      }
    }
    return source == found;
  }

  // Every key has the state of the complete time, or a later one.
  void expect_time_is_true() {
    if (!status().complete_until_ms) return;
    for (const auto& [path, states] : history_) {
      const std::string etag{standby_.request("HEAD", path).headers.get("etag")};
      EXPECT_TRUE(std::ranges::any_of(states,
                                      [&](const KeyState& state) {
                                        return state.etag == etag && state.ended_ms >= complete_ms_;
                                      }))
          << path << " has '" << etag << "' at " << complete_ms_;
    }
  }

  Scheduler scheduler_;
  SimRandom random_;
  outbound::FakeNetwork network_;
  std::vector<std::string> requests_;
  ImportSource source_;
  ApiCluster standby_;
  std::map<std::string, std::vector<KeyState>> history_;  // by path
  std::int64_t complete_ms_ = 0;
  std::vector<Write> writes_;
};

class ThreeNodeStandby : public StandbyPair {
 protected:
  ThreeNodeStandby() : StandbyPair(1, 3) {}
};

}  // namespace predastore::sim
