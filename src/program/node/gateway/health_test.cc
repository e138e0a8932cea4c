#include "node/gateway/health.h"

#include <gtest/gtest.h>

#include "env/host.h"
#include "env/run_task.h"

namespace predastore::node {
namespace {

// What a node's health depends on, as a test wants it.
struct Surroundings {
  Result<void> metadata;
  std::vector<Duration> offsets{0s, 1s};
  Result<void> caught_up;
  int reads = 0;
  bool may_stop = true;
  bool is_fallback = false;

  Task<Result<void>> read(Instant) {
    ++reads;
    co_return metadata;
  }
  Task<bool> choose() { co_return is_fallback; }
  Task<bool> assess() { co_return may_stop; }
  Task<Result<void>> check() { co_return caught_up; }
  Task<std::vector<Duration>> ask(Instant) { co_return offsets; }
};

class NoBody final : public http::BodyReader {
 public:
  Task<Result<Buffer>> read(std::size_t) override { co_return Buffer{}; }
  http::BodyFraming framing() const override { return {}; }
  bool is_at_end() const override { return true; }
};

// A request without a body, which notes how it was answered.
class Question final : public http::Exchange {
 public:
  Question(std::string method, std::string target) {
    head_.method = std::move(method);
    head_.target = std::move(target);
  }
  unsigned status() const { return status_; }

  const http::RequestHead& request() const override { return head_; }
  const std::string& remote_address() const override { return address_; }
  bool is_tls() const override { return false; }
  const std::string& peer_certificate_pem() const override { return address_; }
  bool is_waiting_for_continue() const override { return false; }
  Task<Result<void>> send_continue() override { co_return Result<void>{}; }
  http::BodyReader& body() override { return body_; }
  Task<Result<void>> respond(http::ResponseHead answer, Buffer) override {
    status_ = answer.status;
    co_return Result<void>{};
  }
  void begin(http::ResponseHead, std::optional<std::uint64_t>) override {}
  Task<Result<void>> write(BufferChain) override { co_return Result<void>{}; }
  Task<Result<void>> finish() override { co_return Result<void>{}; }
  void abort() override {}
  bool is_given_up() const override { return false; }
  bool has_begun() const override { return status_ != 0; }
  bool has_sent_head() const override { return status_ != 0; }

 private:
  http::RequestHead head_;
  NoBody body_;
  std::string address_;
  unsigned status_ = 0;
};

Task<void> answer_as_a_gateway(http::Exchange& exchange) {
  http::ResponseHead head;
  head.status = 403;
  (void)co_await exchange.respond(std::move(head), Buffer{});
}

class HealthTest : public ::testing::Test {
 protected:
  Health make() {
    return Health{host_.environment(),
                  {[this](Instant deadline) { return around_.read(deadline); },
                   [this](Instant deadline) { return around_.ask(deadline); },
                   [] { return 3; },
                   [this](Instant) { return around_.check(); },
                   [this] { return around_.assess(); },
                   {},
                   [this] { return around_.choose(); }}};
  }
  std::string problem() {
    Health health = make();
    return run_until_done(host_.loop, health.problem());
  }

  unsigned ask(const http::Handler& handler, std::string method, std::string target) {
    Question question{std::move(method), std::move(target)};
    run_until_done(host_.loop, handler(question));
    return question.status();
  }

  ProductionHost host_{1};
  Surroundings around_;
};

TEST_F(HealthTest, a_node_serves_while_it_reads_the_metadata) {
  EXPECT_EQ(problem(), "");
  around_.metadata = make_error(ErrorCode::Unavailable, "no leader is known");
  EXPECT_EQ(problem(), "failed to read the metadata: no leader is known");
}

TEST_F(HealthTest, the_clock_is_wrong_when_most_others_say_so) {
  around_.offsets = {-1h, 3ms};  // that other one is wrong itself
  EXPECT_EQ(problem(), "");
  around_.offsets = {1h, 1h};
  EXPECT_NE(problem(), "");
  around_.offsets = {1h};  // it or this one
  EXPECT_EQ(problem(), "");
}

TEST_F(HealthTest, the_maintenance_probe_never_repeats_an_earlier_permission) {
  Health health = make();
  const http::Handler handler = health.around(answer_as_a_gateway);
  EXPECT_EQ(ask(handler, "GET", "/minio/health/cluster?maintenance=true"), 200U);
  around_.may_stop = false;
  EXPECT_EQ(ask(handler, "GET", "/minio/health/cluster?maintenance=true"), 412U);
  EXPECT_EQ(ask(handler, "GET", "/minio/health/cluster"), 200U);
}

TEST_F(HealthTest, load_balancers_are_answered_and_all_others_passed_on) {
  Health health = make();
  const http::Handler handler = health.around(answer_as_a_gateway);
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(ask(handler, "GET", "/-/health"), 200U);
    EXPECT_EQ(ask(handler, "HEAD", "/-/health?from=proxy"), 200U);
    EXPECT_EQ(ask(handler, "PUT", "/-/health"), 405U);
  }
  EXPECT_EQ(ask(handler, "GET", "/bucket/-/health"), 403U);
  health.stop();
  EXPECT_EQ(ask(handler, "GET", "/-/health"), 503U);
}

TEST_F(HealthTest, many_questions_are_one_look_and_none_after_it_stops) {
  Health health = make();
  for (int i = 0; i < 100; ++i) EXPECT_EQ(run_until_done(host_.loop, health.problem()), "");
  EXPECT_LT(around_.reads, 50);
  health.stop();
  EXPECT_EQ(run_until_done(host_.loop, health.problem()), "the node is stopping");
}

TEST_F(HealthTest, a_node_without_a_cluster_is_live_but_not_ready) {
  around_.metadata = make_error(ErrorCode::Unavailable, "no leader is known");
  Health health = make();
  const http::Handler handler = health.around(answer_as_a_gateway);
  EXPECT_EQ(ask(handler, "GET", "/-/live"), 200U);
  EXPECT_EQ(ask(handler, "GET", "/-/ready"), 503U);
}

TEST_F(HealthTest, a_node_that_is_catching_up_is_healthy_but_not_ready) {
  around_.caught_up = make_error(ErrorCode::Unavailable);
  Health health = make();
  const http::Handler handler = health.around(answer_as_a_gateway);
  EXPECT_EQ(ask(handler, "GET", "/-/ready"), 503U);
  EXPECT_EQ(ask(handler, "GET", "/-/health"), 200U);
}

TEST_F(HealthTest, the_fallback_node_takes_clients_but_holds_back_a_rolling_restart) {
  around_.caught_up = make_error(ErrorCode::Unavailable);
  Health health = make();
  const http::Handler handler = health.around(answer_as_a_gateway);
  EXPECT_EQ(ask(handler, "GET", "/-/ready?fallback"), 503U);
  around_.is_fallback = true;
  EXPECT_EQ(ask(handler, "GET", "/-/ready?fallback"), 200U);
  EXPECT_EQ(ask(handler, "GET", "/-/ready"), 503U);
  health.stop();
  EXPECT_EQ(ask(handler, "GET", "/-/ready?fallback"), 503U);
}

TEST_F(HealthTest, a_node_that_has_caught_up_is_ready_until_it_stops) {
  Health health = make();
  const http::Handler handler = health.around(answer_as_a_gateway);
  EXPECT_EQ(ask(handler, "GET", "/-/ready"), 200U);
  health.stop();
  EXPECT_EQ(ask(handler, "GET", "/-/ready"), 503U);
  EXPECT_EQ(ask(handler, "GET", "/-/live"), 200U);
}

}  // namespace
}  // namespace predastore::node
