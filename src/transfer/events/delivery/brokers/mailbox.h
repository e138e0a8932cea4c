#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "env/open_path.h"
#include "events/delivery/sink.h"

namespace predastore::notify {

// Passes messages from a loop to the thread of one broker connection, and outcomes back.
// Thread-safe. It may outlive the loop.
class Mailbox {
 public:
  using Ticket = std::uint64_t;
  struct Letter {
    Ticket ticket = 0;
    Message message{};
  };
  struct Outcomes {
    std::vector<std::pair<Ticket, Result<Receipt>>> completed{};
    std::optional<Error> failure{};  // of the connection, and thus of all other messages
  };

  // `event` is a non-blocking eventfd. `on_outcomes` runs on any thread, but never after close().
  Mailbox(Descriptor event, std::function<void()> on_outcomes);

  // For the loop.
  Ticket submit(Message message);
  Outcomes take_outcomes();
  void close();

  // For the connection.
  std::vector<Letter> take_letters();
  void complete(Ticket ticket, Result<Receipt> outcome);
  void fail(Error error);
  bool is_closed() const;
  // Waits for submit(), close(), wake() or input on `socket`. False: a second has passed instead.
  bool wait(int socket = -1) const;
  void wake() const;

 private:
  const Descriptor event_;
  mutable std::mutex mutex_;
  std::function<void()> on_outcomes_;  // empty once closed
  Ticket last_ticket_ = 0;
  std::vector<Letter> letters_;
  Outcomes outcomes_;
};

}  // namespace predastore::notify
