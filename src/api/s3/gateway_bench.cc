// What a small request costs the loop of a gateway: HTTP over loopback, signature, routing, answer
// and log line (send standard error to /dev/null), over an object store that does nothing.
#include <benchmark/benchmark.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <thread>

#include "access/testing/test_access.h"
#include "env/host.h"
#include "env/run_task.h"
#include "meta/testing/test_meta.h"
#include "object/testing/unused_store.h"
#include "s3/gateway.h"
#include "s3/testing/test_signer.h"

namespace predastore::s3 {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;

constexpr std::size_t kObjectBytes = 4096;
constexpr std::size_t kConnections = 32;
constexpr std::size_t kRequestsEach = 50;

ObjectRecord small_record() {
  ObjectRecord record;
  record.incarnation = Incarnation{1};
  record.etag = std::string(32, 'a');
  record.size_bytes = kObjectBytes;
  record.last_modified_ms = 1'700'000'000'000;
  record.headers.emplace("content-type", "application/octet-stream");
  record.checksum = {ChecksumAlgorithm::crc64nvme, ChecksumType::full_object, std::string(8, 'c')};
  record.parts.resize(1);
  return record;
}

class SmallReader final : public object::ObjectReader {
 public:
  const ObjectRecord& record() const override { return record_; }
  Task<Result<void>> send(ByteRange, object::BodySink& sink) override {
    static const Buffer bytes = Buffer::take(std::string(kObjectBytes, 'x'));
    co_return co_await sink.write(bytes);
  }

 private:
  ObjectRecord record_ = small_record();
};

// Every key has the same object, and what is written is read and forgotten.
class NoStore final : public object::testing::UnusedStore {
 public:
  Task<Result<ObjectRecord>> put(object::PutRequest request) override {
    while (true) {
      PREDA_CO_TRY(const Buffer piece, co_await request.body->read(64 * 1024));
      if (piece.empty()) co_return small_record();
    }
  }
  Task<Result<std::unique_ptr<object::ObjectReader>>> open(object::ObjectName,
                                                           object::ReadScope) override {
    std::unique_ptr<object::ObjectReader> reader = std::make_unique<SmallReader>();
    co_return std::move(reader);
  }
  Task<Result<ObjectRecord>> find(object::ObjectName, object::PartList) override {
    co_return small_record();
  }
};

class BenchGateway {
 public:
  BenchGateway() {
    run_until_done(host_.loop, meta_.open());
    access::AccessKey key;
    key.id = key_.id;
    key.secret = crypto::Secret{key_.secret};
    const Instant deadline = host_.loop.clock().now() + 30s;
    PREDA_ASSERT(
        run_until_done(host_.loop, access_.keys().put(std::move(key), deadline)).has_value());
    const BucketRecord bucket{"bucket", Incarnation{1}, 0, "root", {}, "us-east-1"};
    PREDA_ASSERT(run_until_done(host_.loop, meta_.service().create_bucket(bucket, deadline)));
    GatewayOptions options;
    options.on_request = [this](const RequestReport& report) {
      PREDA_ASSERT(report.status == 200 && !report.is_aborted);
      ++served_;
    };
    gateway_ = std::make_unique<Gateway>(Services{host_.environment(), objects_, meta_.service()},
                                         access_.cache(), std::move(options));
    auto server = http::Server::listen(host_.environment(), {}, gateway_->handler());
    PREDA_ASSERT(server.has_value());
    server_ = *std::move(server);
    group_.spawn(server_->run());
  }
  ~BenchGateway() {
    run_until_done(host_.loop, server_->stop(host_.loop.clock().now()));
    (void)run_until_done(host_.loop, group_.join());
  }

  // One request as the SDKs send it, signed, with its body.
  std::string request(const std::string& method, std::string_view body) {
    http::RequestHead head{method, "/bucket/some/prefix/object-000123", 1, {}};
    head.headers.add("Host", "127.0.0.1:" + std::to_string(server_->port()));
    head.headers.add("Accept-Encoding", "identity");
    head.headers.add("User-Agent", "aws-sdk-cpp/1.11.0 os/Linux lang/c++");
    if (method == "PUT") head.headers.add("Content-Length", std::to_string(body.size()));
    testing::sign(head, std::string(body), key_, host_.loop.clock().wall_now());
    return *http::format_request_head(head) + std::string(body);
  }
  void serve(std::size_t count) {
    for (const std::size_t end = served_ + count; served_ < end;) host_.loop.run_one();
  }
  std::uint16_t port() const { return server_->port(); }

 private:
  ProductionHost host_{1, 1};
  testing::TestKey key_{"AKIDTESTTESTTESTTEST", "testsecrettestsecrettestsecrettestsecret"};
  meta::TestMeta meta_{host_.environment()};
  NoStore objects_;
  access::TestAccess access_{host_.environment(), meta_.service()};
  std::size_t served_ = 0;
  std::unique_ptr<Gateway> gateway_;
  std::unique_ptr<http::Server> server_;
  TaskGroup group_{host_.loop.executor(), host_.loop.clock()};
};

// Sends the same request on all connections, then reads all the answers, again and again.
void ask(std::vector<tcp::socket>& sockets, const std::string& request, std::size_t body_bytes) {
  std::string answer;
  for (std::size_t round = 0; round < kRequestsEach; ++round) {
    for (tcp::socket& socket : sockets) asio::write(socket, asio::buffer(request));
    for (tcp::socket& socket : sockets) {
      answer.clear();
      std::size_t size = 0;
      while (size == 0 || answer.size() < size) {
        char piece[8192];
        answer.append(piece, socket.read_some(asio::buffer(piece)));
        const std::size_t end = answer.find("\r\n\r\n");
        if (end != std::string::npos) size = end + 4 + body_bytes;
      }
    }
  }
}

void requests(benchmark::State& state, const std::string& method) {
  BenchGateway gateway;
  const bool is_put = method == "PUT";
  const std::string request =
      gateway.request(method, is_put ? std::string(kObjectBytes, 'x') : std::string());
  asio::io_context io;
  std::vector<tcp::socket> sockets;
  for (std::size_t i = 0; i < kConnections; ++i) {
    sockets.emplace_back(io);
    sockets.back().connect({asio::ip::make_address("127.0.0.1"), gateway.port()});
  }
  for (auto _ : state) {
    std::thread client([&] { ask(sockets, request, is_put ? 0 : kObjectBytes); });
    gateway.serve(kConnections * kRequestsEach);
    client.join();
  }
  const auto count = static_cast<double>(state.iterations() * kConnections * kRequestsEach);
  state.counters["cpu_per_request"] =
      benchmark::Counter(count, benchmark::Counter::kIsRate | benchmark::Counter::kInvert);
}

BENCHMARK_CAPTURE(requests, get_4_kib, "GET")->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(requests, put_4_kib, "PUT")->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace predastore::s3

BENCHMARK_MAIN();
