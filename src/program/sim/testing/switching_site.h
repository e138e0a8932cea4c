#pragma once

#include <optional>
#include <string>
#include <vector>

#include "admin/api/keys.h"
#include "admin/api/standby.h"
#include "sim/testing/api_cluster.h"

namespace predastore::sim {

// A cluster that the other site can reach.
class SwitchingSite : public ApiCluster {
 public:
  SwitchingSite(Scheduler& scheduler, outbound::FakeNetwork& network, std::uint8_t number,
                std::size_t nodes = 1)
      : ApiCluster(scheduler, number, nodes, &network, std::byte{number}),
        network_(network),
        host_("site" + std::to_string(number) + ".test") {
    connect();
  }
  ~SwitchingSite() { disconnect(); }
  SwitchingSite(const SwitchingSite&) = delete;
  SwitchingSite& operator=(const SwitchingSite&) = delete;

  void connect() {
    const Door gateway = door();
    network_.serve(host_, gateway->host.process.executor(),
                   [this, gateway](http::Exchange& exchange) {
                     targets.push_back(exchange.request().target);
                     return serve(gateway, &exchange);
                   });
  }
  // Requests in flight end first, because the fake network does not notice a crash.
  void disconnect() {
    network_.remove(host_);
    pass(200ms);
  }
  void crash() {
    disconnect();
    restart();
  }
  void restart() {
    power_off();
    power_on();
  }
  void power_off() {
    for (std::size_t i = 0; i < machines().size(); ++i) machines().kill(i, Cluster::Death::power);
  }
  void power_on() {
    recover();
    for (std::size_t i = 0; i < machines().size(); ++i) {
      const bool has_started = holds_within(60s, [&] { return machines().is_up(i); });
      PREDA_ASSERT(has_started);
    }
    connect();
  }

  // Returns the error, or an empty text.
  template <class Request, class Response>
  std::string send(admin::api::Endpoint<Request, Response> endpoint, const Request& body = {}) {
    if (const auto delay = std::exchange(crashes_after, std::nullopt)) {
      disconnect();
      door().calls().spawn(dispatch(door(), endpoint, encode_json(body)));
      pass(*delay);
      restart();
    }
    const auto response = call_admin(door(), endpoint, body);
    return response ? "" : response.error().detail;
  }
  std::string follow(SwitchingSite& source, bool is_confirmed = false) {
    const admin::api::CreateKey wanted{.root = true, .policy = R"({"Version": "2012-10-17",
        "Statement": [{"Effect": "Allow", "Action": "predastore:ReadForStandby",
        "Resource": "*"}]})"};
    const auto key = call_admin(source.door(), admin::api::kCreateKey, wanted).value();
    pass(2s);
    return send(admin::api::kStartStandby, {.source = {"https://" + source.host_, "us-east-1",
                                                       key.access_key_id, key.secret_access_key},
                                            .accept_divergence = is_confirmed});
  }
  admin::api::StandbyStatus status() { return call_admin(door(), admin::api::kGetStandby).value(); }
  bool reaches(const std::string& state) {
    return holds_within(60s, [&] { return status().state == state; });
  }
  // Returns the complete time.
  std::int64_t catch_up() {
    pass(3s);
    const std::int64_t now_ms = status().time_ms;
    EXPECT_TRUE(holds_within(60s, [&] { return status().complete_until_ms > now_ms; }))
        << encode_json(status());
    return status().complete_until_ms.value_or(0);
  }

  std::vector<std::string> targets;       // of the other site's requests
  std::optional<Duration> crashes_after;  // the start of the next command, which is then repeated

 private:
  template <class Endpoint>
  static Task<void> dispatch(Door door, Endpoint endpoint, std::string body) {
    admin::Dispatcher& dispatcher = door.program().dispatcher();
    auto call = dispatcher.dispatch(dispatcher.find_route(endpoint.method, endpoint.path), {},
                                    std::move(body));
    (void)co_await std::move(call);
  }

  outbound::FakeNetwork& network_;
  std::string host_;
};

}  // namespace predastore::sim
