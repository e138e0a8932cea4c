#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "env/environment.h"
#include "env/sync.h"
#include "http/server.h"

namespace predastore::s3 {

struct TurnLimits {
  // Requests that use the processor and the metadata at the same time. More would not be served
  // faster, and each would take longer.
  std::size_t working_max = 128;
  std::size_t waiting_max = 4096;  // for their turn; more are told to slow down
  Duration patience = 20s;         // of one that waits
  // How many wait on all loops that have this count, together. Null: on this one.
  std::shared_ptr<std::atomic<std::size_t>> waiting = nullptr;
};

// Lets requests begin, some at a time. The others wait here, where they cost nothing: first come,
// first served, as long as their clients wait as well. Clients that give up show that this is too
// slow for them. The newest request goes first then, because its client is the most likely to get
// the answer in time; and when clients give up while they are served, fewer are served at a time.
// A request whose client has gone while it waited is not served.
//
// A request that waits for its client, or takes long for another reason, no longer counts as
// working. Used on one loop.
class Turns {
 public:
  enum class Start { now, client_gone, too_many };

  Turns(Clock& clock, TurnLimits limits);
  ~Turns();
  Turns(const Turns&) = delete;
  Turns& operator=(const Turns&) = delete;

  // `exchange` stays until end(), which follows only on Start::now.
  Task<Start> begin(http::Exchange& exchange);
  // The request begins to wait for its client, to send or to take more, or has waited for it.
  void tell_wait(const http::Exchange& exchange, bool is_waiting);
  // `was_in_vain`: its client had given up before the answer was there.
  void end(const http::Exchange& exchange, bool was_in_vain);
  std::size_t waiting() const { return waiting_.size(); }
  std::size_t working() const;  // without those that wait for their clients

 private:
  struct Working {
    http::Exchange* exchange;
    Instant since;
    std::optional<Instant> client_since;  // it waits for its client since then
  };
  static bool has_ceased(const Working& one, Instant now);
  struct Waiter;

  bool has_room();
  bool is_newest_first() const { return clock_.now() < newest_first_until_; }
  void note_gone();
  void serve_fewer();
  void go_on();
  void look();  // again and again while somebody waits
  void wake(std::list<Waiter*>::iterator waiter, Start outcome);

  Clock& clock_;
  TurnLimits limits_;
  double working_max_;  // now
  Instant fewer_again_at_{};
  std::vector<Working> working_;
  std::list<Waiter*> waiting_;  // the oldest first
  Instant newest_first_until_{};
  Clock::TimerId timer_ = 0;
};

}  // namespace predastore::s3
