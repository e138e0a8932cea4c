#pragma once

#include <array>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "copy/orders/order_sender.h"
#include "replication/push/item_window.h"
#include "s3client/request_window.h"

namespace predastore::push {

// The workers of all destinations. A target gets only a part of their slots, so that one that is
// slow or frozen leaves room for the others. Used on the leader's home loop.
class Workers {
 public:
  Workers(Environment env, copy::OrderSender::Parts parts)
      : clock_(env.clock), orders_(env, parts) {}

  Task<Result<void>> refresh();  // as OrderSender::refresh(), at most once a second
  copy::OrderSender& orders() { return orders_; }
  s3client::Gate& slots_of(const std::string& target, SizeClass size);
  s3client::Gate& large_slots() { return large_slots_; }  // of all targets together

 private:
  Clock& clock_;
  copy::OrderSender orders_;
  std::map<std::pair<std::string, SizeClass>, s3client::Gate> slots_;
  s3client::Gate large_slots_{clock_, 1};
  Instant next_refresh_{};
};

struct EndedOrder {
  std::vector<WindowItem> items{};
  std::vector<copy::TaskResult> results{};  // empty if it was cancelled or aborted
  std::string abort_reason{};
  bool was_resent = false;
};

// The orders of one destination. Each takes its items from the window when it gets a slot, so
// orders grow with the load. References outlive this.
class OrderFlights {
 public:
  OrderFlights(Environment env, Workers& workers, ItemWindow& window, Signal& ended,
               std::string target);

  // Sends the window's items until hold().
  void send(copy::OrderContext context);
  void hold() { context_.reset(); }
  void cancel(SizeClass size);
  Task<void> join();

  const std::vector<EndedOrder>& ended() const { return ended_; }
  std::vector<EndedOrder> take_ended() { return std::exchange(ended_, {}); }

 private:
  struct Flight {
    SizeClass size = SizeClass::small;
    copy::OrderSender::Caller caller{};
  };

  void launch(SizeClass size);
  Task<void> fly(SizeClass size);

  Workers& workers_;
  ItemWindow& window_;
  Signal& order_ended_;
  std::string target_;
  std::optional<copy::OrderContext> context_;
  std::array<bool, 2> awaits_slot_{};  // by SizeClass
  std::list<Flight> flights_;
  std::vector<EndedOrder> ended_;
  TaskGroup tasks_;
};

}  // namespace predastore::push
