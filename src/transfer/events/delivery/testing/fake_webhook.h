#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "outbound/testing/fake_network.h"

namespace predastore::notify {

// A webhook receiver on the fake network. It outlives its requests.
class FakeWebhook {
 public:
  struct Request {
    http::Headers headers;
    std::string body;
    unsigned status = 0;  // 0: no response
    std::string target;
  };

  FakeWebhook(outbound::FakeNetwork& network, Executor executor, Clock& clock, std::string host)
      : network_(network), executor_(std::move(executor)), clock_(clock), host_(std::move(host)) {
    set_reachable(true);
  }

  void set_reachable(bool is_reachable) {
    if (!is_reachable) return network_.remove(host_);
    network_.serve(host_, executor_,
                   [this](http::Exchange& exchange) { return answer(&exchange); });
  }
  void respond_with(unsigned status) {
    status_for = [status](const std::string&) { return status; };
  }

  std::function<Duration()> delay = [] { return 0s; };  // before a request is recorded
  std::function<unsigned(const std::string& body)> status_for = [](auto&) { return 200U; };
  http::Headers response_headers;
  std::vector<Request> requests;

 private:
  Task<void> answer(http::Exchange* exchange) {
    const Result<Buffer> bytes = co_await exchange->body().read(std::size_t{1} << 30);
    co_await sleep_for(clock_, delay());
    const std::string body{bytes->text()};
    http::ResponseHead head;
    head.headers = response_headers;
    head.status = status_for(body);
    requests.push_back(
        {exchange->request().headers, body, head.status, exchange->request().target});
    const Buffer empty;
    if (head.status != 0) (void)co_await exchange->respond(std::move(head), empty);
  }

  outbound::FakeNetwork& network_;
  Executor executor_;
  Clock& clock_;
  std::string host_;
};

}  // namespace predastore::notify
