#include "replication/push/order_flights.h"

#include <algorithm>

#include "replication/push/messages.h"

namespace predastore::push {
namespace {

constexpr Duration kWorkersRefreshInterval = 1s;

copy::VersionTask task_of(const WindowItem& item) {
  const meta::pb::ReplicationItem& stored = item.stored;
  const ItemArgument argument{stored.sequence(), stored.may_exist(), stored.kms_key_id(),
                              item.may_be_last_name, item.previous_etag};
  return {.action = item.kind == WindowItem::Kind::recheck ? Action::recheck : Action::send,
          .version = {.key = stored.key(),
                      .version_id = stored.version_id(),
                      .last_modified_ms = stored.time_ms(),
                      .storage_class = stored.storage_class(),
                      .is_delete_marker = stored.is_delete()},
          .argument = encode_json(argument)};
}

}  // namespace

Task<Result<void>> Workers::refresh() {
  if (clock_.now() < next_refresh_) co_return Result<void>{};
  PREDA_CO_CHECK(co_await orders_.refresh());
  large_slots_.set_limit(std::max<std::size_t>(1, orders_.slot_count() * 5 / 8));
  next_refresh_ = clock_.now() + kWorkersRefreshInterval;
  co_return Result<void>{};
}

s3client::Gate& Workers::slots_of(const std::string& target, SizeClass size) {
  const std::size_t limit = std::max<std::size_t>(1, orders_.slot_count() * 3 / 8);
  s3client::Gate& slots = slots_.try_emplace({target, size}, clock_, limit).first->second;
  slots.set_limit(limit);
  return slots;
}

OrderFlights::OrderFlights(Environment env, Workers& workers, ItemWindow& window, Signal& ended,
                           std::string target)
    : workers_(workers),
      window_(window),
      order_ended_(ended),
      target_(std::move(target)),
      tasks_(env.executor, env.clock) {}

void OrderFlights::send(copy::OrderContext context) {
  context_ = std::move(context);
  launch(SizeClass::small);
  launch(SizeClass::large);
}

void OrderFlights::cancel(SizeClass size) {
  for (Flight& flight : flights_) {
    if (flight.size == size) flight.caller.is_cancelled = true;
  }
}

Task<void> OrderFlights::join() { (void)co_await tasks_.join(); }

void OrderFlights::launch(SizeClass size) {
  if (window_.has_ready(size) && !std::exchange(awaits_slot_[static_cast<std::size_t>(size)], true))
    tasks_.spawn(fly(size));
}

Task<void> OrderFlights::fly(SizeClass size) {
  const auto slot = co_await workers_.slots_of(target_, size).enter();
  Result<s3client::Gate::Permit> large_slot{nullptr};
  if (size == SizeClass::large) large_slot = co_await workers_.large_slots().enter();
  awaits_slot_[static_cast<std::size_t>(size)] = false;
  if (!context_ || !window_.has_ready(size)) co_return;
  EndedOrder ended{window_.take(size)};
  copy::Order order{*context_};
  for (const WindowItem& item : ended.items) order.tasks.push_back(task_of(item));
  launch(size);

  const auto flight = flights_.insert(flights_.end(), Flight{size});
  const Result<NodeId> node = co_await workers_.orders().reserve(&flight->caller, &order);
  if (node) {
    auto status = co_await workers_.orders().run(&flight->caller, *node, &order);
    if (status) {
      ended.results = std::move(status->results);
      ended.abort_reason = std::move(status->abort_reason);
    }
  }
  ended.was_resent = flight->caller.was_resent;
  flights_.erase(flight);
  ended_.push_back(std::move(ended));
  order_ended_.notify_all();
}

}  // namespace predastore::push
