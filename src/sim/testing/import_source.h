#pragma once

#include <string>

#include "admin/api/imports.h"
#include "sim/testing/api_cluster.h"

namespace predastore::sim {

// A second cluster with the versioned bucket "old", which other clusters reach through `network`.
class ImportSource : public ApiCluster {
 public:
  ImportSource(Scheduler& scheduler, std::uint64_t seed, outbound::FakeNetwork& network)
      : ApiCluster(scheduler, SimRandom::derive(seed, "source"), 1, nullptr),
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
  void set_reachable(bool is_reachable) {
    if (!is_reachable) return network_.remove("source.test");
    network_.serve("source.test", door()->host.process.executor(),
                   [this](http::Exchange& exchange) {
                     return answer(&dynamic_cast<outbound::FakeExchange&>(exchange));
                   });
  }

  double truncated_share = 0;  // of responses

 private:
  Task<void> answer(outbound::FakeExchange* exchange) {
    const Door gateway = door();
    co_await sleep_for(gateway->host.clock, faults_.between(Duration{1ms}, Duration{100ms}));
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
