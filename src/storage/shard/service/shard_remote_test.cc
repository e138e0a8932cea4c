// Two nodes over the transport in memory: one stores, the other asks.
#include "base/overload.h"
#include "net/memory_transport.h"
#include "shard/service/routed_shard_service.h"
#include "shard/service/shard_messages.h"
#include "shard/service/shard_server.h"
#include "shard/testing/test_support.h"

namespace predastore::shard {
namespace {

using namespace testing;  // NOLINT: the test's own vocabulary

constexpr NodeId kStoreNode{7};
constexpr NodeId kOtherNode{8};

class ShardRemoteTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(machine_.open());
    store_server_ = std::make_unique<ShardServer>(machine_.env(), served());
    store_server_->attach(rpc_server());
    tasks_.spawn(server_->run());
  }
  virtual LocalShards& served() { return *machine_.store; }
  void TearDown() override {
    ASSERT_TRUE(machine_.run(stop(*this)));
    machine_.settle();
  }
  static Task<Result<void>> stop(ShardRemoteTest& self) {
    co_await self.store_end_->stop();
    co_await self.other_end_->stop();
    co_return co_await self.tasks_.join();
  }
  rpc::Server& rpc_server() {
    server_ = std::make_unique<rpc::Server>(machine_.env(), *store_end_);
    return *server_;
  }
  static Task<Result<void>> wait(Clock& clock) {
    co_await sleep_for(clock, 40s);
    co_return Result<void>{};
  }
  Result<void> put(ShardService& service, std::uint32_t number, std::uint64_t write_id,
                   std::uint64_t size, std::uint32_t generation = 1) {
    auto writer = machine_.run(service.create(
        kStoreNode, key_of(number), stamp_of(write_id, generation), RoleSet{}, machine_.soon()));
    return machine_.run(
        write_shard(std::move(writer), segments_of(write_id, size), machine_.soon()));
  }
  Result<std::vector<Segment>> fetch(ShardService& service, std::uint32_t number,
                                     std::uint64_t write_id, std::uint32_t first,
                                     std::uint16_t count) {
    return machine_.run(service.fetch(kStoreNode, key_of(number), WriteId{write_id},
                                      SegmentIndex{first}, count, machine_.soon()));
  }

  TestMachine machine_;
  net::MemoryNetwork network_{machine_.env()};
  std::unique_ptr<net::Transport> store_end_ = network_.endpoint(kStoreNode);
  std::unique_ptr<net::Transport> other_end_ = network_.endpoint(kOtherNode);
  std::unique_ptr<rpc::Server> server_;
  rpc::Client client_{machine_.env(), *other_end_};
  std::unique_ptr<ShardServer> store_server_;
  TaskGroup tasks_{machine_.loop.get_executor(), machine_.clock};
  RoutedShardService remote_{machine_.env(), kOtherNode, nullptr, client_};
};

TEST_F(ShardRemoteTest, the_caller_cannot_tell_local_from_remote) {
  RoutedShardService local{machine_.env(), kStoreNode, machine_.store.get(), client_};
  ASSERT_TRUE(put(remote_, 1, 5, 40 * 65536 + 17));
  ASSERT_TRUE(put(local, 2, 6, 70000));
  for (ShardService* service :
       {static_cast<ShardService*>(&local), static_cast<ShardService*>(&remote_)}) {
    std::vector<Segment> all;
    while (all.size() < 41) {
      const auto some =
          fetch(*service, 1, all.empty() ? 0 : 5, static_cast<std::uint32_t>(all.size()), 16);
      ASSERT_TRUE(some) << some.error().to_string();
      EXPECT_EQ(some->size(), std::min<std::size_t>(16, 41 - all.size()));
      all.insert(all.end(), some->begin(), some->end());
    }
    EXPECT_TRUE(same(all, segments_of(5, 40 * 65536 + 17)));
    EXPECT_TRUE(same(*fetch(*service, 2, 6, 0, 16), segments_of(6, 70000)));
    EXPECT_TRUE(fetch(*service, 2, 6, 2, 16)->empty());
    EXPECT_EQ(fetch(*service, 2, 99, 0, 1).error().code, ErrorCode::NotFound);
    EXPECT_EQ(fetch(*service, 3, 0, 0, 1).error().code, ErrorCode::NotFound);
    const auto info = machine_.run(service->stat(kStoreNode, key_of(1), machine_.soon()));
    ASSERT_TRUE(info);
    EXPECT_EQ(info->segment_count, 41U);
    EXPECT_EQ(info->stamp.write_id, WriteId{5});
    EXPECT_EQ(machine_.run(service->stat(kStoreNode, key_of(3), machine_.soon())).error().code,
              ErrorCode::NotFound);
    EXPECT_EQ(put(*service, 2, 7, 100, 0).error().code, ErrorCode::Conflict);
  }
  ASSERT_TRUE(machine_.run(remote_.remove(
      kStoreNode, {{key_of(1), Generation{1}}, {key_of(9), Generation{1}}}, machine_.soon())));
  EXPECT_EQ(fetch(local, 1, 0, 0, 1).error().code, ErrorCode::NotFound);
}

// A caller whose thread is suspended between its last write and the end of its stream.
class LateFinishStream final : public net::Stream {
 public:
  LateFinishStream(Clock& clock, std::unique_ptr<net::Stream> inner)
      : clock_(clock), inner_(std::move(inner)) {}
  NodeId peer() const override { return inner_->peer(); }
  net::Lane lane() const override { return inner_->lane(); }
  Task<Result<void>> write(BufferChain chain, Instant deadline) override {
    return inner_->write(std::move(chain), deadline);
  }
  Task<Result<void>> finish() override {
    co_await sleep_for(clock_, 500ms);
    const Result<void> finished = co_await inner_->finish();
    EXPECT_FALSE(finished) << "the peer must have closed the stream";
    co_return finished;
  }
  Task<Result<Buffer>> read(std::size_t max_bytes, Instant deadline) override {
    return inner_->read(max_bytes, deadline);
  }
  void reset() override { inner_->reset(); }

 private:
  Clock& clock_;
  std::unique_ptr<net::Stream> inner_;
};

class LateFinishTransport final : public net::Transport {
 public:
  LateFinishTransport(Clock& clock, net::Transport& inner) : clock_(clock), inner_(inner) {}
  void set_address(NodeId node, std::string address) override {
    inner_.set_address(node, std::move(address));
  }
  Task<Result<std::unique_ptr<net::Stream>>> open(NodeId peer, net::Lane lane,
                                                  Instant deadline) override {
    PREDA_CO_TRY(auto stream, co_await inner_.open(peer, lane, deadline));
    stream = std::make_unique<LateFinishStream>(clock_, std::move(stream));
    co_return std::move(stream);
  }
  Task<Result<std::unique_ptr<net::Stream>>> accept() override { return inner_.accept(); }
  Task<void> stop() override { return inner_.stop(); }

 private:
  Clock& clock_;
  net::Transport& inner_;
};

TEST_F(ShardRemoteTest, a_response_counts_if_it_arrives_before_the_request_has_ended) {
  LateFinishTransport transport{machine_.clock, *other_end_};
  rpc::Client client{machine_.env(), transport};
  RoutedShardService late{machine_.env(), kOtherNode, nullptr, client};
  EXPECT_TRUE(put(late, 1, 5, 70000));
  EXPECT_TRUE(fetch(late, 1, 5, 0, 2));
  EXPECT_TRUE(machine_.run(late.stat(kStoreNode, key_of(1), machine_.soon())));
}

TEST_F(ShardRemoteTest, a_writer_that_goes_away_leaves_nothing) {
  auto writer =
      machine_.run(remote_.create(kStoreNode, key_of(1), stamp_of(5), RoleSet{}, machine_.soon()));
  ASSERT_TRUE(writer);
  ASSERT_TRUE(machine_.run((*writer)->append(segments_of(5, 100000), machine_.soon())));
  machine_.settle();
  EXPECT_GT(machine_.store->status().queued_bytes, 0U);
  writer->reset();
  machine_.settle();
  EXPECT_EQ(machine_.store->status().queued_bytes, 0U);
  EXPECT_EQ(fetch(remote_, 1, 0, 0, 1).error().code, ErrorCode::NotFound);
}

TEST_F(ShardRemoteTest, a_refusal_reaches_the_writer_with_its_reason) {
  auto writer =
      machine_.run(remote_.create(kStoreNode, key_of(1), stamp_of(5), RoleSet{}, machine_.soon()));
  auto segments = segments_of(5, 40 * 65536);
  ++segments[3].crc32;
  const auto appended = machine_.run((*writer)->append(std::move(segments), machine_.soon()));
  const auto result = appended ? machine_.run((*writer)->commit(machine_.soon())) : appended;
  EXPECT_EQ(result.error().code, ErrorCode::Corruption) << result.error().to_string();
}

TEST_F(ShardRemoteTest, damage_on_the_drive_is_corruption_for_the_gateway) {
  ASSERT_TRUE(put(remote_, 1, 5, 70000));
  machine_.disk.live_names.begin()->second->live[8192 + 500] ^= 4;
  EXPECT_EQ(fetch(remote_, 1, 5, 0, 2).error().code, ErrorCode::Corruption);
  EXPECT_TRUE(fetch(remote_, 1, 5, 1, 1));
  EXPECT_EQ(machine_.damage.size(), 1U);
}

TEST_F(ShardRemoteTest, a_node_that_is_down_is_unavailable) {
  network_.down(kStoreNode);
  EXPECT_EQ(fetch(remote_, 1, 5, 0, 2).error().code, ErrorCode::Unavailable);
  EXPECT_EQ(put(remote_, 1, 5, 100).error().code, ErrorCode::Unavailable);
  EXPECT_EQ(
      machine_
          .run(remote_.fetch(kOtherNode, key_of(1), WriteId{}, SegmentIndex{0}, 1, machine_.soon()))
          .error()
          .code,
      ErrorCode::Unavailable);  // it stores nothing itself
}

TEST_F(ShardRemoteTest, a_writer_that_says_nothing_is_given_up) {
  auto writer =
      machine_.run(remote_.create(kStoreNode, key_of(1), stamp_of(5), RoleSet{}, machine_.soon()));
  ASSERT_TRUE(machine_.run((*writer)->append({segment_of(5, 0, 1000)}, machine_.soon())));
  ASSERT_TRUE(machine_.run(wait(machine_.clock)));
  EXPECT_EQ(machine_.store->status().queued_bytes, 0U);
  EXPECT_FALSE(machine_.run((*writer)->commit(machine_.soon())));
}

TEST_F(ShardRemoteTest, a_commit_that_yields_hears_which_shard_is_stored) {
  ASSERT_TRUE(put(remote_, 1, 5, 70'000, 2));
  const auto commit = [this](std::uint64_t write_id, std::uint32_t generation) {
    auto writer = machine_.run(remote_.create(kStoreNode, key_of(1), stamp_of(write_id, generation),
                                              RoleSet{}, machine_.soon()));
    EXPECT_TRUE(machine_.run((*writer)->append(segments_of(write_id, 70'000), machine_.soon()))
                    .has_value());
    return machine_.run((*writer)->commit_unless_stored(machine_.soon()));
  };
  EXPECT_EQ(commit(6, 2).value(), WriteId{5});
  EXPECT_EQ(commit(7, 3).value(), WriteId{7});
  EXPECT_EQ(commit(8, 2).error().code, ErrorCode::Conflict);
  EXPECT_TRUE(same(*fetch(remote_, 1, 7, 0, 16), segments_of(7, 70'000)));
}

Task<void> respond_after_request(rpc::Call call, std::string response) {
  while (co_await rpc::read_exactly(call.stream(), 1, kNever)) {
  }
  BufferChain body{Buffer::take(std::move(response))};
  co_await call.answer(std::move(body));
}

// A node of 0.7.0 responds like this until it has learned the cluster's level.
TEST_F(ShardRemoteTest, a_commit_succeeds_with_a_response_that_has_no_receipt) {
  std::string response;
  server_->replace_handler(rpc::MessageType::store_shard, [&response](rpc::Call call) {
    return respond_after_request(std::move(call), response);
  });
  EXPECT_TRUE(put(remote_, 1, 5, 100));
  response = from_hex("0500000000000000").value();
  auto writer = machine_.run(
      remote_.create(kStoreNode, key_of(1), stamp_of(6, 1), RoleSet{}, machine_.soon()));
  EXPECT_EQ(machine_.run((*writer)->commit_unless_stored(machine_.soon())).value(), WriteId{5});
}

// A node that has stored a shard apart from role 2, which is on another of its drives.
class TwoDrives final : public LocalShards {
 public:
  explicit TwoDrives(LocalShards& store) : store_(store) {}
  Task<Result<std::unique_ptr<ShardWriter>>> begin(PooledKey key, ShardStamp stamp, RoleSet apart,
                                                   Instant deadline) override {
    asked = apart;
    PREDA_CO_TRY(auto inner, co_await store_.begin(key, stamp, RoleSet{}, deadline));
    std::unique_ptr<ShardWriter> writer = std::make_unique<Writer>(key.role, std::move(inner));
    co_return std::move(writer);
  }
  Task<Result<std::vector<Segment>>> fetch(PooledKey key, WriteId write_id, SegmentIndex first,
                                           std::uint16_t count, Instant deadline) override {
    return store_.fetch(key, write_id, first, count, deadline);
  }
  Task<Result<Records>> fetch_records(PooledKey key, WriteId write_id, SegmentIndex first,
                                      std::uint16_t count, Instant deadline) override {
    return store_.fetch_records(key, write_id, first, count, deadline);
  }
  Task<Result<ShardInfo>> stat(PooledKey key, Instant deadline) override {
    return store_.stat(key, deadline);
  }
  Task<Result<void>> remove(std::vector<ShardRemoval> removals, Instant deadline) override {
    return store_.remove(std::move(removals), deadline);
  }
  Task<Result<std::vector<ShardInfo>>> inventory(std::optional<ShardKey> after,
                                                 std::size_t count_max) override {
    return store_.inventory(after, count_max);
  }
  static std::vector<ShardDrive> drives_of(ShardRole role) {
    return {{role, ShortDriveId{5}}, {ShardRole{2}, ShortDriveId{6}}};
  }
  RoleSet asked;

 private:
  class Writer final : public ShardWriter {
   public:
    Writer(ShardRole role, std::unique_ptr<ShardWriter> inner)
        : role_(role), inner_(std::move(inner)) {}
    Task<Result<void>> append(std::vector<Segment> segments, Instant deadline) override {
      return inner_->append(std::move(segments), deadline);
    }
    Task<Result<void>> commit(Instant deadline) override { return inner_->commit(deadline); }
    Task<Result<WriteId>> commit_unless_stored(Instant deadline) override {
      return inner_->commit_unless_stored(deadline);
    }
    std::vector<ShardDrive> drives() const override { return drives_of(role_); }

   private:
    ShardRole role_;
    std::unique_ptr<ShardWriter> inner_;
  };
  LocalShards& store_;
};

class ShardRemoteDrivesTest : public ShardRemoteTest {
 protected:
  LocalShards& served() override { return drives_.emplace(*machine_.store); }

  std::optional<TwoDrives> drives_;
};

TEST_F(ShardRemoteDrivesTest, roles_to_keep_apart_reach_the_node_and_its_drives_come_back) {
  const TwoDrives& drives = *drives_;
  RoleSet apart;
  apart.add(ShardRole{2});
  for (const bool yields : {false, true}) {
    const std::uint64_t write_id = yields ? 6 : 5;
    const ShardKey key = key_of(yields ? 2 : 1);
    auto writer =
        machine_.run(remote_.create(kStoreNode, key, stamp_of(write_id), apart, machine_.soon()));
    ASSERT_TRUE(writer);
    ASSERT_TRUE(machine_.run((*writer)->append(segments_of(write_id, 70'000), machine_.soon())));
    EXPECT_TRUE((*writer)->drives().empty());
    if (yields) {
      EXPECT_EQ(machine_.run((*writer)->commit_unless_stored(machine_.soon())).value(), WriteId{6});
    } else {
      EXPECT_TRUE(machine_.run((*writer)->commit(machine_.soon())));
    }
    EXPECT_EQ(drives.asked, apart);
    EXPECT_EQ((*writer)->drives(), TwoDrives::drives_of(key.role));
  }
  EXPECT_TRUE(same(*fetch(remote_, 1, 5, 0, 16), segments_of(5, 70'000)));
}

TEST(ShardMessages, a_request_to_keep_a_shard_apart_from_itself_is_refused) {
  StoreApartRequest request{{key_of(1), stamp_of(5)}, RoleSet{}};
  const std::uint8_t own = request.store.key.role.value();
  EXPECT_FALSE(decode_store_apart_request(as_bytes(encode_store_apart_request(request))));
  request.apart.add(ShardRole{static_cast<std::uint8_t>(own + 1)});
  EXPECT_TRUE(decode_store_apart_request(as_bytes(encode_store_apart_request(request))));
  request.apart.add(ShardRole{own});
  EXPECT_FALSE(decode_store_apart_request(as_bytes(encode_store_apart_request(request))));
  request.apart = RoleSet{1U << 24};
  EXPECT_FALSE(decode_store_apart_request(as_bytes(encode_store_apart_request(request))));
  StoredApart twice{WriteId{5}, {{ShardRole{1}, ShortDriveId{5}}, {ShardRole{1}, ShortDriveId{6}}}};
  EXPECT_FALSE(decode_stored_apart(as_bytes(encode_stored_apart(twice))));
}

TEST_F(ShardRemoteTest, a_preempted_write_fails_as_overload_and_stores_nothing) {
  RoutedShardService narrow{machine_.env(), kOtherNode, nullptr, client_, 1};
  auto slow = machine_.run(
      narrow.create(kStoreNode, key_of(1), stamp_of(5, 1), RoleSet{}, machine_.soon()));
  ASSERT_TRUE(slow);
  ASSERT_TRUE(machine_.run((*slow)->append(segments_of(5, 65536), machine_.soon())));
  EXPECT_TRUE(put(narrow, 2, 6, 1000));
  EXPECT_TRUE(is_overload(machine_.run((*slow)->commit(machine_.soon())).error()));
  EXPECT_EQ(fetch(narrow, 1, 5, 0, 1).error().code, ErrorCode::NotFound);
}

// The reader shares a network only with the relay.
TEST_F(ShardRemoteTest, a_third_node_relays_reads_and_their_errors) {
  constexpr NodeId kReader{9};
  constexpr NodeId kDeadNode{10};
  ASSERT_TRUE(put(remote_, 1, 5, 200'000));
  net::MemoryNetwork side{machine_.env()};
  const auto relay_end = side.endpoint(kOtherNode);
  const auto reader_end = side.endpoint(kReader);
  rpc::Server relay_server{machine_.env(), *relay_end};
  rpc::Server reader_server{machine_.env(), *reader_end};
  rpc::Client reader_client{machine_.env(), *reader_end};
  RoutedShardService reader{machine_.env(), kReader, nullptr, reader_client};
  std::vector<NodeId> peers;
  reader.relay().attach(reader_server, [&peers] { return peers; });
  remote_.relay().attach(relay_server, {});
  TaskGroup serving{machine_.loop.get_executor(), machine_.clock};
  serving.spawn(relay_server.run());
  const auto relayed = [&](std::uint32_t number) {
    return machine_.run(reader.fetch_relayed(kStoreNode, key_of(number), WriteId{5},
                                             SegmentIndex{0}, 16, machine_.soon()));
  };

  EXPECT_EQ(relayed(1).error().code, ErrorCode::Unavailable);
  peers = {kStoreNode, kDeadNode, kOtherNode};
  EXPECT_FALSE(fetch(reader, 1, 5, 0, 16));
  EXPECT_TRUE(same(relayed(1).value(), segments_of(5, 200'000)));
  EXPECT_EQ(relayed(2).error().code, ErrorCode::NotFound);
  EXPECT_TRUE(fetch(reader, 1, 5, 0, 16)) << "the route is remembered";
  EXPECT_TRUE(machine_.run(wait(machine_.clock)));
  EXPECT_FALSE(fetch(reader, 1, 5, 0, 16)) << "the route expires";
  network_.down(kStoreNode);
  EXPECT_EQ(relayed(1).error().code, ErrorCode::Unavailable);

  serving.spawn(relay_end->stop());
  EXPECT_TRUE(machine_.run(serving.join()));
}

}  // namespace
}  // namespace predastore::shard
