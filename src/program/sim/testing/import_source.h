#pragma once

#include <functional>
#include <string>

#include "admin/api/imports.h"
#include "admin/api/keys.h"
#include "admin/api/standby.h"
#include "sim/testing/api_cluster.h"

namespace predastore::sim {

// A second cluster with the versioned bucket "old", which other clusters reach through `network`.
class ImportSource : public ApiCluster {
 public:
  ImportSource(Scheduler& scheduler, std::uint64_t seed, outbound::FakeNetwork& network)
      : ApiCluster(scheduler, SimRandom::derive(seed, "source"), 1, nullptr, std::byte{1}),
        network_(network),
        faults_(seed) {
    create_versioned_bucket("old");
    set_reachable(true);
  }
  ~ImportSource() {
    set_reachable(false);
    pass(1s);
  }
  ImportSource(const ImportSource&) = delete;
  ImportSource& operator=(const ImportSource&) = delete;

  static admin::api::ImportRequest import_request() {
    return {.source = {"https://source.test", "us-east-1", kKeyId, kSecret},
            .source_bucket = "old",
            .bucket = "new"};
  }
  admin::api::StartStandby standby_request() {
    const admin::api::CreateKey wanted{.root = true,
                                       .policy = R"({"Version": "2012-10-17", "Statement":
        [{"Effect": "Allow", "Action": "predastore:ReadForStandby", "Resource": "*"}]})"};
    const auto key = call_admin(door(), admin::api::kCreateKey, wanted).value();
    pass(2s);
    return {
        .source = {"https://source.test", "us-east-1", key.access_key_id, key.secret_access_key}};
  }
  void set_reachable(bool is_reachable) {
    if (!is_reachable) return network_.remove("source.test");
    network_.serve("source.test", door()->host.process.executor(),
                   [this](http::Exchange& exchange) {
                     return answer(&dynamic_cast<outbound::FakeExchange&>(exchange));
                   });
  }

  double truncated_share = 0;  // of responses
  // Sees the target of each request. The request fails if it returns false.
  std::function<bool(const std::string& target)> admits;

 private:
  Task<void> answer(outbound::FakeExchange* exchange) {
    const Door gateway = door();
    co_await sleep_for(gateway->host.clock, faults_.between(Duration{1ms}, Duration{100ms}));
    if (admits && !admits(exchange->request().target)) co_return;
    co_await serve(gateway, exchange);
    if (exchange->content.empty() || !faults_.chance(truncated_share)) co_return;
    const Buffer whole = exchange->content.flatten();
    exchange->content = BufferChain{whole.slice(0, faults_.below(whole.size()))};
    exchange->is_complete = false;
  }

  outbound::FakeNetwork& network_;
  SimRandom faults_;
};

}  // namespace predastore::sim
