#pragma once

#include <map>
#include <memory>
#include <string>

#include "importer/source/diagnosis.h"
#include "importer/source/request.h"

namespace predastore::importer::s3source {

// The retries of one call. Time spent waiting for a connection extends the deadline.
struct RetryBudget {
  Instant deadline;
  unsigned failures = 0;
};

// Signs requests, sends them over pooled connections, and retries them.
class Requester {
 public:
  static Result<std::unique_ptr<Requester>> create(Environment env, SourceSpec spec,
                                                   SourceOptions options);
  Requester(Environment env, SourceSpec spec, SourceOptions options, std::string host_header,
            ConnectionPool::Target target);

  // Returns every response that a retry would not change, including errors.
  Task<Result<Response>> send(const Request& request, RetryBudget& budget);
  Task<Result<Response>> send(const Request& request);
  // For HEAD. After an error without a code, it returns the response to a GET that has one.
  Task<Result<Response>> send_head(const Request& request);

  // Sends until `parse` accepts the body. A cut document is retried like a cut connection.
  template <class T, class Parse>
  Task<Result<T>> fetch_document(const Request& request, const Parse& parse);

  RetryBudget new_budget() const { return {env_.clock.now() + options_.retry_timeout}; }
  // Waits before the next attempt. Fails with `cause` if the budget is spent.
  Task<Result<void>> back_off(const Request& request, RetryBudget& budget, Error cause,
                              Duration delay_min);

  // These add the endpoint and the request to the text.
  Error failure(const Request& request, const Error& cause) const;
  Error failure(const Request& request, const Response& response) const;

  NetworkFailure diagnose(const Error& cause) const;
  ServerKind server_kind() const { return server_kind_; }
  bool is_stopped() const { return is_stopped_; }
  void stop();

 private:
  Task<Result<Response>> send_with_retries(const Request& request, RetryBudget& budget);
  Task<Result<Response>> attempt(const Request& request, RetryBudget& budget);
  Task<Result<Response>> exchange(const Request& request, http::Client& client);
  http::RequestHead signed_head(const Request& request, const std::string& region) const;
  std::string subdomain_of(const Request& request) const;
  std::string region_of(const std::string& bucket) const;
  Duration retry_after(const Response& response) const;

  Environment env_;
  SourceSpec spec_;
  SourceOptions options_;
  std::string host_header_;
  ConnectionPool pool_;
  RequestWindow window_;
  Signal stopped_;
  std::map<std::string, std::string> regions_;  // by bucket, as the source demanded
  ServerKind server_kind_ = ServerKind::unknown;
  bool was_reached_ = false;
  bool is_stopped_ = false;
};

template <class T, class Parse>
Task<Result<T>> Requester::fetch_document(const Request& request, const Parse& parse) {
  RetryBudget budget = new_budget();
  while (true) {
    PREDA_CO_TRY(const Response response, co_await send(request, budget));
    if (!response.is_success()) co_return failure(request, response);
    Result<T> document = parse(response.body.text());
    if (document) co_return document;
    const Error cause = unexpected_response(response, document.error().detail);
    if (!is_from_s3(response) || response.is_oversized) co_return failure(request, cause);
    PREDA_CO_CHECK(co_await back_off(request, budget, cause, Duration::zero()));
  }
}

}  // namespace predastore::importer::s3source
