#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/backoff.h"
#include "s3client/message.h"
#include "s3wire/sigv4.h"

namespace predastore::s3client {

struct ClientOptions {
  outbound::Url endpoint{};
  std::string region{};                  // empty: us-east-1, or the one that the server demands
  s3::SigningCredentials credentials{};  // empty: anonymous requests
  bool is_virtual_hosted = false;
  std::string user_agent = "predastore";
  outbound::Options http{};  // requests beyond its connections_max wait
  Backoff backoff{50ms, 2s};
  Duration retry_timeout = 30s;            // of one call
  std::optional<unsigned> attempts_max{};  // if set, retry_timeout only limits Retry-After
  bool signs_without_region = false;       // for MinIO's admin API
};

struct ObjectName {
  std::string bucket;
  std::string key;

  std::string path() const { return "/" + bucket + "/" + key; }
};

// The retries of one call. Time spent waiting for a connection extends the deadline.
struct RetryBudget {
  Instant deadline;
  Backoff backoff;
  unsigned failures = 0;
};

// A client for any S3 service. Every body carries Content-MD5 and a signed SHA-256. It retries
// network errors, throttling and server errors, and lowers its concurrency while it is throttled.
// Used on one loop, by any number of coroutines.
class Client {
 public:
  static Result<std::unique_ptr<Client>> create(Environment env, ClientOptions options);
  Client(Environment env, ClientOptions options, std::unique_ptr<outbound::Client> http);

  // The outcome of the last attempt: a response of any status, or an error of outbound::Client.
  Task<Result<Response>> send(const Request& request, RetryBudget& budget);
  // An S3 error is NotFound (404), Unauthorized (403) or Unavailable. Errors name the request.
  Task<Result<Response>> call(const Request& request);
  // All objects whose keys start with `prefix.key`.
  Task<Result<std::vector<ListedObject>>> list(ObjectName prefix);
  Task<Result<void>> remove(ObjectName name);

  RetryBudget new_budget() const {
    return {env_.clock.now() + options_.retry_timeout, options_.backoff};
  }
  // Waits before the next attempt. False if the budget is spent, or after stop().
  Task<bool> back_off(RetryBudget& budget, Duration delay_min);
  Error failure(const Request& request, const Error& cause) const;  // names the request

  const ClientOptions& options() const { return options_; }
  bool was_reached() const { return was_reached_; }  // the endpoint has responded before
  bool is_stopped() const { return is_stopped_; }
  void stop();  // waiting, running and later calls fail with Cancelled

 private:
  Task<Result<Response>> attempt(const Request& request, const Fields& digests,
                                 RetryBudget& budget);
  outbound::Request sign(const Request& request, Fields headers, const std::string& region) const;
  std::string subdomain_of(const Request& request) const;
  std::string region_of(const std::string& bucket) const;
  Duration retry_after(const Response& response) const;

  Environment env_;
  ClientOptions options_;
  std::unique_ptr<outbound::Client> http_;
  Gate slots_{env_.clock, options_.http.connections_max};
  RequestWindow window_{env_.clock, options_.http.connections_max};
  Signal stopped_{env_.clock};
  Fields regions_;  // by bucket, as the server demanded
  bool was_reached_ = false;
  bool is_stopped_ = false;
};

}  // namespace predastore::s3client
