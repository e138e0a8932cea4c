#include "s3/turns.h"

#include <gtest/gtest.h>

#include <deque>

#include "env/testing/fakes.h"
#include "s3/auth/testing/test_support.h"

namespace predastore::s3 {
namespace {

struct Client final : auth_testing::FakeExchange {
  bool is_given_up() const override { return is_gone; }
  bool has_begun() const override { return is_answered; }

  std::string name;
  bool is_gone = false;
  bool is_answered = false;
  std::optional<Turns::Start> start;
};

// Two requests work at once, and three may wait.
class TurnsTest : public ::testing::Test {
 protected:
  ~TurnsTest() override {
    for (Client& client : clients_) client.is_gone = true;
    pass(1s);
  }
  Client& ask(std::string name) {
    Client& client = clients_.emplace_back();
    client.name = std::move(name);
    group_.spawn(wait_for_turn(&client));
    settle();
    return client;
  }
  Task<void> wait_for_turn(Client* client) {
    client->start = co_await turns_.begin(*client);
    order_ += client->start == Turns::Start::now ? " " + client->name : "";
  }
  static Task<void> begin_in(Turns* turns, Client* client) {
    client->start = co_await turns->begin(*client);
  }
  void end(Client& client) {
    turns_.end(client, client.is_gone);
    settle();
  }
  void settle() {
    do {
      loop_.restart();
    } while (loop_.poll() > 0);
  }
  void pass(Duration time) {
    for (Duration passed{}; passed < time; passed += 50ms) {
      clock_.advance(50ms);
      settle();
    }
  }

  boost::asio::io_context loop_;
  fakes::TestClock clock_;
  TaskGroup group_{loop_.get_executor(), clock_};
  std::deque<Client> clients_;
  std::string order_;  // in which they began
  Turns turns_{clock_, {2, 3, 20s}};
};

TEST_F(TurnsTest, the_first_to_come_is_the_first_to_be_served_while_clients_wait) {
  Client& a = ask("a");
  Client& b = ask("b");
  ask("c");
  ask("d");
  EXPECT_EQ(order_, " a b");
  end(a);
  end(b);
  EXPECT_EQ(order_, " a b c d");
}

TEST_F(TurnsTest, a_client_that_has_gone_is_not_served_and_then_the_newest_is_first) {
  Client& a = ask("a");
  Client& b = ask("b");
  Client& c = ask("c");
  ask("d");
  ask("e");
  c.is_gone = true;
  end(a);
  EXPECT_EQ(c.start, Turns::Start::client_gone);
  end(b);
  EXPECT_EQ(order_, " a b e d");
}

TEST_F(TurnsTest, clients_that_give_up_while_they_are_served_bring_the_newest_first) {
  Client& a = ask("a");
  ask("b");
  ask("c");
  ask("d");
  a.is_gone = true;
  end(a);
  EXPECT_EQ(order_, " a b d");
}

TEST_F(TurnsTest, fewer_are_served_at_a_time_while_clients_do_not_wait_for_the_end) {
  Turns turns{clock_, {100, 1000, 20s}};
  const auto begin_all = [&](std::deque<Client>& clients) {
    for (Client& client : clients) group_.spawn(begin_in(&turns, &client));
    settle();
  };
  const auto count_working = [](const std::deque<Client>& clients) {
    return std::ranges::count_if(
        clients, [](const Client& client) { return client.start == Turns::Start::now; });
  };
  std::deque<Client> crowd(150);
  begin_all(crowd);
  EXPECT_EQ(count_working(crowd), 100);
  for (int i = 0; i < 40; ++i) {
    clock_.advance(1ms);
    turns.end(crowd[static_cast<std::size_t>(i)], true);
  }
  settle();
  EXPECT_EQ(count_working(crowd), 110);  // 70 at a time
  for (Client& client : crowd) client.is_gone = true;
  clock_.advance(100ms);
  settle();
}

TEST_F(TurnsTest, what_waits_for_its_client_keeps_nobody_out) {
  Client& a = ask("a");
  Client& b = ask("b");
  a.is_answered = true;
  ask("c");
  EXPECT_EQ(order_, " a b c");
  turns_.tell_wait(b, true);
  ask("d");
  EXPECT_EQ(order_, " a b c");
  pass(200ms);
  EXPECT_EQ(order_, " a b c d");
}

TEST_F(TurnsTest, a_crowd_is_refused_and_impatient_clients_lose_the_oldest) {
  Client& a = ask("a");
  ask("b");
  Client& c = ask("c");
  ask("d");
  ask("e");
  EXPECT_EQ(ask("f").start, Turns::Start::too_many);
  EXPECT_FALSE(c.start.has_value());
  a.is_gone = true;
  end(a);  // e begins
  Client& g = ask("g");
  Client& h = ask("h");
  EXPECT_EQ(c.start, Turns::Start::too_many);
  EXPECT_FALSE(g.start.has_value());
  EXPECT_FALSE(h.start.has_value());
  EXPECT_EQ(order_, " a b e");
}

TEST_F(TurnsTest, those_who_wait_on_several_loops_count_together) {
  const auto waiting = std::make_shared<std::atomic<std::size_t>>(0);
  const TurnLimits limits{1, 2, 20s, waiting};
  Turns one{clock_, limits};
  Turns other{clock_, limits};
  const auto ask_of = [this](Turns& turns) -> Client& {
    Client& client = clients_.emplace_back();
    group_.spawn(begin_in(&turns, &client));
    settle();
    return client;
  };
  Client& first = ask_of(one);
  Client& second = ask_of(other);
  ask_of(one);
  ask_of(other);
  EXPECT_EQ(*waiting, 2U);
  EXPECT_EQ(ask_of(one).start, Turns::Start::too_many);
  EXPECT_EQ(ask_of(other).start, Turns::Start::too_many);
  one.end(first, false);
  other.end(second, false);
  settle();
  EXPECT_EQ(*waiting, 0U);
}

TEST_F(TurnsTest, nobody_waits_for_ever) {
  ask("a");
  ask("b");
  Client& c = ask("c");
  c.is_gone = true;
  pass(100ms);
  EXPECT_EQ(c.start, Turns::Start::client_gone);
}

}  // namespace
}  // namespace predastore::s3
