#include "s3client/request_window.h"

#include <algorithm>

namespace predastore::s3client {

Error stopped_error() { return make_error(ErrorCode::Cancelled, "the request was cancelled"); }

void Gate::Leave::operator()(Gate* gate) const {
  --gate->holders_;
  gate->admit();
}

Task<Result<Gate::Permit>> Gate::enter() {
  const std::uint64_t ticket = tickets_issued_++;
  admit();
  while (ticket >= tickets_admitted_) {
    if (is_closed_) co_return stopped_error();
    co_await changed_.wait();
  }
  co_return Permit(this);
}

Gate::Permit Gate::enter_beyond_limit() {
  ++holders_;
  return Permit(this);
}

void Gate::set_limit(std::size_t limit) {
  limit_ = limit;
  admit();
}

void Gate::close() {
  is_closed_ = true;
  changed_.notify_all();
}

// The signal wakes waiters in the order of their tickets.
void Gate::admit() {
  while (!is_closed_ && tickets_admitted_ < tickets_issued_ && holders_ < limit_) {
    ++tickets_admitted_;
    ++holders_;
    changed_.notify_one();
  }
}

void RequestWindow::on_throttled(std::uint64_t sent_in) {
  if (sent_in != epoch_) return;
  ++epoch_;
  served_ = 0;
  gate_.set_limit(std::max<std::size_t>(1, std::min(gate_.limit(), gate_.holders()) / 2));
}

void RequestWindow::on_served() {
  if (gate_.limit() == limit_max_ || ++served_ < gate_.limit()) return;
  served_ = 0;
  gate_.set_limit(gate_.limit() + 1);
}

}  // namespace predastore::s3client
