#include "events/delivery/brokers/mailbox.h"

#include <poll.h>
#include <sys/eventfd.h>

#include <array>

namespace predastore::notify {

Mailbox::Mailbox(Descriptor event, std::function<void()> on_outcomes)
    : event_(std::move(event)), on_outcomes_(std::move(on_outcomes)) {}

Mailbox::Ticket Mailbox::submit(Message message) {
  const std::lock_guard lock(mutex_);
  if (letters_.empty()) wake();
  letters_.push_back({++last_ticket_, std::move(message)});
  return last_ticket_;
}

Mailbox::Outcomes Mailbox::take_outcomes() {
  const std::lock_guard lock(mutex_);
  return std::exchange(outcomes_, {});
}

void Mailbox::close() {
  const std::lock_guard lock(mutex_);
  on_outcomes_ = nullptr;
  letters_.clear();
  wake();
}

std::vector<Mailbox::Letter> Mailbox::take_letters() {
  const std::lock_guard lock(mutex_);
  return std::exchange(letters_, {});
}

void Mailbox::complete(Ticket ticket, Result<Receipt> outcome) {
  const std::lock_guard lock(mutex_);
  if (!on_outcomes_) return;
  if (outcomes_.completed.empty()) on_outcomes_();
  outcomes_.completed.emplace_back(ticket, std::move(outcome));
}

void Mailbox::fail(Error error) {
  const std::lock_guard lock(mutex_);
  outcomes_.failure = std::move(error);
  if (on_outcomes_) on_outcomes_();
}

bool Mailbox::is_closed() const {
  const std::lock_guard lock(mutex_);
  return !on_outcomes_;
}

bool Mailbox::wait(int socket) const {
  std::array<pollfd, 2> watched{{{event_.get(), POLLIN, 0}, {socket, POLLIN, 0}}};
  if (::poll(watched.data(), watched.size(), 1000) <= 0) return false;
  eventfd_t count = 0;
  if (watched[0].revents != 0) ::eventfd_read(event_.get(), &count);
  return true;
}

void Mailbox::wake() const { ::eventfd_write(event_.get(), 1); }

}  // namespace predastore::notify
