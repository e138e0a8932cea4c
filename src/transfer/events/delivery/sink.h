#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "env/environment.h"
#include "env/task.h"
#include "events/target.h"

namespace predastore::notify {

// Many webhooks respond only after their work, which a timeout would repeat. Their default covers a
// minute for each of the first concurrent messages, even if the receiver has a single worker.
inline Duration send_timeout_of(const events::Target& target) {
  const bool is_webhook = target.type == events::TargetType::webhook;
  return std::chrono::seconds{target.timeout_seconds.value_or(is_webhook ? 300 : 15)};
}

struct Message {
  std::string id{};   // ASCII; equal for repeats of a message, and unique otherwise
  std::string key{};  // "BUCKET/KEY", which selects a partition
  std::string body{};
};

struct Receipt {
  // Not empty: the target can never accept this message, although it accepts others.
  std::string rejection{};
};

// The connection to one target. It connects on demand, and again after a failure. Used on one loop.
// It blocks neither that loop nor a thread that requests or other targets need.
class Sink {
 public:
  virtual ~Sink() = default;
  // Succeeds only when the target has acknowledged or rejected the message. TimedOut if a response
  // exceeds the target's timeout. The caller retries after any error. Errors contain no secret.
  virtual Task<Result<Receipt>> send(Message message) = 0;
  // The most concurrent calls of send(). They never share a key.
  virtual std::size_t window() const = 0;
  // The target has requested to get no message before this time.
  virtual Instant paused_until() const { return {}; }
  // Running and later calls fail promptly. Destroy the sink after they have returned.
  virtual void stop() = 0;
};

// Opens no connection, so it also validates a target: InvalidArgument says what to correct.
Result<std::unique_ptr<Sink>> make_sink(Environment env, const events::Target& target);

}  // namespace predastore::notify
