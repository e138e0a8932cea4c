#include "cluster/addresses/address_book.h"

#include <gtest/gtest.h>

#include "base/text.h"
#include "cluster/addresses/address_messages.h"
#include "cluster/members/node_entry.h"
#include "env/host.h"
#include "env/run_task.h"

namespace predastore::cluster {
namespace {

// A peer is connected if it listens where the transport dials it.
class ProbedNetwork final : public net::Transport, public net::Prober {
 public:
  void set_address(NodeId node, std::string address) override { dialled[node] = address; }
  Task<Result<std::unique_ptr<net::Stream>>> open(NodeId, net::Lane, Instant) override {
    return accept();
  }
  Task<Result<std::unique_ptr<net::Stream>>> accept() override {
    co_return make_error(ErrorCode::Cancelled, "no streams");
  }
  Task<void> stop() override { co_return; }

  Task<Result<net::Listener>> identify(std::string address, Instant) override {
    ++probe_count;
    if (address == drops_probes || !listeners.contains(address))
      co_return make_error(ErrorCode::Unavailable, "no response");
    co_return listeners.at(address);
  }
  bool is_connected(NodeId node) const override {
    const auto found = dialled.contains(node) ? listeners.find(dialled.at(node)) : listeners.end();
    return found != listeners.end() && found->second.node == node;
  }

  std::map<std::string, net::Listener> listeners;
  std::map<NodeId, std::string> dialled;
  std::string drops_probes;
  int probe_count = 0;
};

class AddressBookTest : public ::testing::Test {
 protected:
  using enum AddressSource;
  static constexpr NodeId kOwn{1};
  static constexpr NodeId kPeer{2};
  static constexpr NodeId kOtherPeer{3};

  void listen(NodeId node, const std::string& at) { network_.listeners[at] = {node, at}; }
  void add(AddressSource source, NodeId node, const char* at) {
    book_.add(source, {node, "name", at});
  }
  void read_metadata(const char* at) {
    book_.set_members({to_node_record({kPeer, "name", at, "", ""})});
  }
  std::string locate(NodeId node) {
    run_until_done(host_.loop, book_.locate(kNever));
    return network_.dialled[node];
  }
  bool confirms() {
    return run_until_done(host_.loop, book_.confirm({kPeer, "old:1", "new:1"}, kNever));
  }

  ProductionHost host_{1};
  ProbedNetwork network_;
  AddressBook book_{host_.environment(), kOwn, network_, &network_};
};

TEST_F(AddressBookTest, every_source_can_supply_the_working_address) {
  const std::map<AddressSource, const char*> all{
      {stored, "a:1"}, {announced, "b:1"}, {configured, "c:1"}, {reported, "d:1"}};
  for (const auto& [source, address] : all) add(source, kPeer, address);
  for (const auto& [source, address] : all) {
    network_.listeners.clear();
    listen(kPeer, address);
    EXPECT_EQ(locate(kPeer), address);
  }
}

TEST_F(AddressBookTest, only_a_change_of_the_stored_address_replaces_a_working_one) {
  listen(kPeer, "new:1");
  add(configured, kPeer, "new:1");
  read_metadata("old:1");
  read_metadata("old:1");
  EXPECT_EQ(network_.dialled[kPeer], "new:1");
  read_metadata("newer:1");
  EXPECT_EQ(network_.dialled[kPeer], "newer:1");
}

TEST_F(AddressBookTest, rotated_addresses_are_assigned_by_certificate) {
  add(configured, kOwn, "b:1");
  add(stored, kOwn, "a:1");
  add(stored, kPeer, "b:1");
  add(stored, kOtherPeer, "c:1");
  listen(kPeer, "c:1");
  listen(kOtherPeer, "a:1");
  EXPECT_EQ(locate(kPeer), "c:1");
  EXPECT_EQ(network_.dialled[kOtherPeer], "a:1");
}

TEST_F(AddressBookTest, seeds_reveal_known_and_unknown_nodes_with_one_probe_each) {
  add(configured, kOwn, "own:1");
  add(stored, kPeer, "old:1");
  book_.add_seeds({"own", "x", "[fd00::3]"}, "own:1");
  listen(kPeer, "x:1");
  listen(kOtherPeer, "[fd00::3]:1");
  EXPECT_EQ(locate(kPeer), "x:1");
  EXPECT_EQ(locate(kOtherPeer), "[fd00::3]:1");
  EXPECT_EQ(network_.probe_count, 3);
}

TEST_F(AddressBookTest, a_node_that_is_down_costs_no_probes) {
  add(configured, kPeer, "old:1");
  book_.add_seeds({"old"}, "own:1");
  read_metadata("old:1");
  EXPECT_EQ(locate(kPeer), "old:1");
  EXPECT_EQ(network_.probe_count, 0);
}

TEST_F(AddressBookTest, a_clone_does_not_displace_a_running_node) {
  listen(kPeer, "old:1");
  listen(kPeer, "new:1");
  add(configured, kPeer, "unused:1");
  add(announced, kPeer, "new:1");
  add(stored, kPeer, "old:1");
  EXPECT_EQ(locate(kPeer), "old:1");
  EXPECT_FALSE(confirms());
  network_.drops_probes = "old:1";
  EXPECT_EQ(locate(kPeer), "old:1");
  EXPECT_FALSE(confirms());
}

TEST_F(AddressBookTest, a_move_is_confirmed_only_if_the_new_address_leads_to_the_node) {
  add(stored, kPeer, "old:1");
  EXPECT_FALSE(confirms());
  listen(kOtherPeer, "new:1");
  EXPECT_FALSE(confirms());
  listen(kPeer, "new:1");
  EXPECT_TRUE(confirms());
  listen(kOtherPeer, "old:1");
  EXPECT_TRUE(confirms());
  network_.listeners["old:1"] = network_.listeners["new:1"];  // two names of one socket
  EXPECT_TRUE(confirms());
}

TEST_F(AddressBookTest, a_report_does_not_bring_back_a_removed_node) {
  add(configured, kOtherPeer, "c:1");
  read_metadata("b:1");
  add(reported, kOtherPeer, "c:1");
  EXPECT_FALSE(book_.peers().contains(kOtherPeer));
}

TEST(AddressMessages, have_a_fixed_format_and_reject_truncation) {
  const std::string request = encode_address_request({"n", "a", "s", true});
  const std::string response = encode_address_response({true, {{NodeId{2}, "n", "a"}}});
  EXPECT_EQ(to_hex(as_bytes(request)), "010000006e0100000061010000007301");
  EXPECT_EQ(to_hex(as_bytes(response)), "01010000000200000000000000010000006e0100000061");
  EXPECT_EQ(encode_address_request(*decode_address_request(as_bytes(request + "x"))), request);
  EXPECT_EQ(encode_address_response(*decode_address_response(as_bytes(response + "x"))), response);
  EXPECT_FALSE(decode_address_request(as_bytes(request).first(request.size() - 1)));
  EXPECT_FALSE(decode_address_response(as_bytes(response).first(response.size() - 1)));
}

}  // namespace
}  // namespace predastore::cluster
