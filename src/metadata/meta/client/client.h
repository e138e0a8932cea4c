#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <utility>

#include "env/environment.h"
#include "env/task.h"
#include "meta/write_deadline.h"
#include "model/feature_level.h"

namespace predastore::meta {

namespace pb {
class Answer;
class Command;
class Query;
class QueryAnswer;
}  // namespace pb

class SecretFilter;
class WriteContexts;

// Sends requests to the metadata. An implementation provides execute() and query() and knows no
// individual request. meta/meta_service.h describes the guarantees and errors. Used on one loop.
class Client {
 public:
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  virtual ~Client() = default;

  // Typed requests, defined in meta/client/requests.h. They return Task<Result<Response>>, with the
  // response type of the request's table row. Unsupported if the cluster lacks the row's feature.
  template <class Request>
  auto submit(Request request, WriteDeadline deadline);  // meta/command_table.h
  template <class Request>
  auto fetch(Request request, Instant deadline);  // meta/query_table.h

  // Needs no query once the cluster has reached the level.
  Task<Result<bool>> has_reached(FeatureLevel level, Instant deadline);
  // The highest level that has_reached() has seen. Any thread.
  FeatureLevel known_level() const { return known_level_; }
  // Unsupported below the level. `operation` is a literal for the error message.
  Task<Result<void>> require_level(FeatureLevel level, const char* operation, Instant deadline);

  WallTime wall_now() const { return env_.clock.wall_now(); }

  // Before the first request, and before the clients of other loops are created.
  void set_secret_filter(SecretFilter& filter) { secret_filter_ = &filter; }
  // Lets the simulator remove a step from a protocol. Empty in a server.
  std::function<void(pb::Command&)> rewrite_command;
  // As execute() and query(), but through the filter if the request can carry secrets.
  Task<Result<pb::Answer>> execute_filtered(pb::Command&& command, WriteDeadline&& deadline);
  Task<Result<void>> query_filtered(pb::Query&& request, Instant deadline, pb::QueryAnswer& answer);

  virtual Task<Result<pb::Answer>> execute(pb::Command command, WriteDeadline deadline) = 0;
  // `answer` outlives the task, and may be in an arena.
  virtual Task<Result<void>> query(pb::Query request, Instant deadline,
                                   pb::QueryAnswer& answer) = 0;

 protected:
  Client(Environment env, Duration write_context_cache);
  // For another loop of the node. Shares the write contexts of `home`.
  Client(Environment env, const Client& home)
      : env_(std::move(env)), contexts_(home.contexts_), secret_filter_(home.secret_filter_) {}

  Environment env_;
  const std::shared_ptr<WriteContexts> contexts_;

 private:
  SecretFilter* secret_filter_ = nullptr;
  std::atomic<FeatureLevel> known_level_ = feature::kBase;  // the cluster's level never falls
};

}  // namespace predastore::meta
