// Notifications while nodes crash, the network is partitioned and the target fails.
#include <boost/json/parse.hpp>
#include <set>

#include "admin/api/targets.h"
#include "events/delivery/testing/fake_webhook.h"
#include "sim/testing/api_cluster.h"
#include "sim/testing/seeds.h"

namespace predastore::sim {
namespace {

// A consumer that applies events in their order of arrival, and ignores exact repeats.
class BucketReplay {
 public:
  // By key and version id: the ETag and size, or "marker". The current version ends with "latest".
  using Listing = std::map<std::string, std::string>;

  void apply(const boost::json::value& record) {
    const auto& object = record.at_pointer("/s3/object").as_object();
    const auto text = [&](const char* name, const char* absent = "") {
      return std::string{object.contains(name) ? object.at(name).as_string().c_str() : absent};
    };
    const auto [first, is_new] = seen_.emplace(text("sequencer"), record);
    EXPECT_TRUE(first->second == record) << "two events share a sequencer";
    if (!is_new) return;
    Key& key = keys_[text("key")];
    EXPECT_LT(std::exchange(key.sequencer, first->first), first->first) << text("key");
    const std::string id = text("versionId", "null");
    std::erase_if(key.versions, [&](const auto& version) { return version.first == id; });
    const auto& name = record.at("eventName").as_string();
    if (name.starts_with("ObjectCreated:")) {
      const std::string size = std::to_string(object.at("size").as_int64());
      key.versions.emplace_back(id, '"' + text("eTag") + "\" " + size);
    } else if (name == "ObjectRemoved:DeleteMarkerCreated") {
      key.versions.emplace_back(id, "marker");
    }
  }

  Listing listing() const {
    Listing all;
    for (const auto& [name, key] : keys_) {
      for (const auto& [id, entry] : key.versions)
        all[name + "?versionId=" + id] = entry + (id == key.versions.back().first ? " latest" : "");
    }
    return all;
  }
  static Listing listing_of(ApiCluster::Versions versions) {
    for (auto& [id, entry] : versions) {
      const bool is_latest = entry.find(" true ") != std::string::npos;
      entry = entry.starts_with("DeleteMarker") ? "marker" : entry.substr(entry.find('"'));
      if (is_latest) entry += " latest";
    }
    return versions;
  }

 private:
  struct Key {
    std::string sequencer;
    std::vector<std::pair<std::string, std::string>> versions;  // oldest first
  };
  std::map<std::string, boost::json::value> seen_;
  std::map<std::string, Key> keys_;
};

class SimulatedNotifications : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  void SetUp() override {
    admin::api::SetTarget target;
    target.url = "https://hook.test/events";
    target.batch = GetParam() % 2 == 0 ? 5U : 1U;
    const auto added =
        call_admin(cluster_.door(), admin::api::kSetTarget, target, "/v1/targets/hook");
    ASSERT_TRUE(added) << added.error().to_string();
    ASSERT_EQ(cluster_.request("PUT", "/plain").status, 200U);
    cluster_.create_versioned_bucket("versioned");
    const std::string rules =
        "<NotificationConfiguration><QueueConfiguration><Queue>" + added->arn +
        "</Queue><Event>s3:ObjectCreated:*</Event><Event>s3:ObjectRemoved:*</Event>"
        "</QueueConfiguration></NotificationConfiguration>";
    for (const char* path : {"/plain?notification", "/versioned?notification"})
      ASSERT_EQ(cluster_.request("PUT", path, rules).status, 200U);
    hook_.delay = [this] { return random_.between(Duration{1ms}, Duration{300ms}); };
    // Status 0: the consumer has processed the message, but its response is lost.
    hook_.status_for = [this](const std::string&) {
      if (random_.chance(0.8)) return 200U;
      return random_.chance(0.5) ? 500U : 0U;
    };
  }

  void change_objects(int count) {
    for (int i = 0; i < count; ++i) {
      const bool is_versioned = random_.chance(0.5);
      const std::string prefix = is_versioned ? "/versioned/k" : "/plain/k";
      std::string path = prefix + std::to_string(random_.below(5));
      std::string method = "PUT";
      std::string body;
      http::Headers headers;
      if (random_.chance(0.3)) {
        method = "DELETE";
        if (!versions_.empty() && random_.chance(0.4))
          path = versions_[random_.below(versions_.size())];
      } else if (random_.chance(0.2)) {
        headers.add("x-amz-copy-source", prefix + "0");
      } else {
        body = random_.chance(0.1) ? cluster_.random_bytes() : std::to_string(random_.next());
        if (random_.chance(0.3)) headers.add("if-none-match", "*");
      }
      const ApiCluster::Reply reply = cluster_.request(method, path, body, headers);
      const std::string* version = reply.headers.find("x-amz-version-id");
      if (version != nullptr && path.find('?') == std::string::npos)
        versions_.push_back(path + "?versionId=" + *version);
      if (reply.status / 100 == 4) rejected_.insert(*reply.headers.find("x-amz-request-id"));
      if (reply.status == 200 && reply.body.find("<Error>") == std::string::npos)
        stored_.insert(*reply.headers.find("x-amz-request-id"));
    }
  }

  std::size_t leader() {
    for (;; cluster_.pass(100ms)) {
      for (std::size_t i = 0; i < cluster_.machines().size(); ++i) {
        const auto role = Door{cluster_.machines().life(i)}.node().replica().status().role;
        if (role == raft::ReplicaRole::leader) return i;
      }
    }
  }
  // Cuts the power of the leader while it commits the request of another gateway.
  void crash_leader_during_a_write() {
    const std::size_t victim = leader();
    Cluster& machines = cluster_.machines();
    bool is_scheduled = false;
    cluster_.before_request = [&](const Door& gateway) {
      is_scheduled = gateway.life != machines.life(victim);
      if (!is_scheduled) return;
      consumer_clock_.call_at(consumer_clock_.now() + random_.between(Duration{0ms}, Duration{8ms}),
                              [&] { machines.kill(victim, Cluster::Death::power); });
    };
    while (!is_scheduled) change_objects(1);
    cluster_.before_request = nullptr;
    cluster_.pass(20ms);
  }
  void transfer_leadership() {
    const std::size_t from = leader();
    const Door node{cluster_.machines().life(from)};
    const NodeId to = cluster_.machines().node_of((from + 1) % cluster_.machines().size());
    EXPECT_TRUE(try_run(node->host.process,
                        node.node().replica().transfer_leadership(to, scheduler_.now() + 5s)));
  }
  void cut_all_power() {
    for (std::size_t i = 0; i < cluster_.machines().size(); ++i)
      cluster_.machines().kill(i, Cluster::Death::power);
  }

  bool is_drained() {
    const auto list = call_admin(cluster_.door(), admin::api::kListTargets);
    return list && list->targets.at(0).delivery.pending == 0;
  }

  Scheduler scheduler_{GetParam()};
  SimRandom random_{GetParam()};
  outbound::FakeNetwork network_;
  Process consumer_{scheduler_, "consumer"};
  SimClock consumer_clock_{consumer_};
  notify::FakeWebhook hook_{network_, consumer_.executor(), consumer_clock_, "hook.test"};
  ApiCluster cluster_{scheduler_, GetParam(), 3, &network_};
  std::vector<std::string> versions_;
  std::set<std::string> stored_;  // request ids
  std::set<std::string> rejected_;
};

TEST_P(SimulatedNotifications, replaying_the_events_reproduces_the_listing) {
  for (int round = 0; round < 6; ++round) {
    hook_.set_reachable(round != 2 && random_.chance(0.8));
    change_objects(25);
    switch (round) {
      case 0:
      case 4: crash_leader_during_a_write(); break;
      case 1: transfer_leadership(); break;
      case 2: cluster_.inject_fault(); break;
      case 3: cut_all_power(); break;
      default: cluster_.machines().network().isolate(cluster_.machines().node_of(leader()));
    }
    if (round != 3) change_objects(6);
    cluster_.pass(random_.between(Duration{0s}, Duration{3s}));
    cluster_.recover();
  }
  hook_.set_reachable(true);
  ASSERT_TRUE(cluster_.holds_within(10min, [this] { return is_drained(); }));
  cluster_.pass(1s);

  std::map<std::string, BucketReplay> replays;
  ASSERT_GT(stored_.size(), 30U);
  ASSERT_FALSE(rejected_.empty());
  for (const notify::FakeWebhook::Request& request : hook_.requests) {
    const boost::json::value message = boost::json::parse(request.body);
    if (request.status == 500 || !message.as_object().contains("Records")) continue;
    for (const boost::json::value& record : message.at("Records").as_array()) {
      replays[record.at_pointer("/s3/bucket/name").as_string().c_str()].apply(record);
      const std::string id =
          record.at_pointer("/responseElements/x-amz-request-id").as_string().c_str();
      EXPECT_FALSE(rejected_.contains(id)) << request.body;
      stored_.erase(id);
    }
  }
  EXPECT_EQ(stored_, std::set<std::string>{}) << "acknowledged writes without an event";
  for (const char* bucket : {"plain", "versioned"})
    EXPECT_EQ(replays[bucket].listing(), BucketReplay::listing_of(cluster_.versions(bucket)));
}

INSTANTIATE_TEST_SUITE_P(Seeds, SimulatedNotifications, ::testing::ValuesIn(seeds_to_run(6)),
                         ::testing::PrintToStringParamName());

}  // namespace
}  // namespace predastore::sim
