#pragma once

#include <memory>

#include "copy/source/diagnosis.h"
#include "copy/source/request.h"
#include "s3client/client.h"

namespace predastore::copy::s3source {

using s3client::RetryBudget;

// Adds to the S3 client the diagnoses of a source.
class Requester {
 public:
  static Result<std::unique_ptr<Requester>> create(Environment env, SourceSpec spec,
                                                   SourceOptions options);
  Requester(Clock& clock, SourceSpec spec, SourceOptions options,
            std::unique_ptr<s3client::Client> client)
      : clock_(clock), spec_(std::move(spec)), options_(options), client_(std::move(client)) {}

  // Returns every response that a retry would not change, including errors.
  Task<Result<Response>> send(const Request& request, RetryBudget& budget);
  Task<Result<Response>> send(const Request& request);
  // For HEAD. After an error without a code, it returns the response to a GET that has one.
  Task<Result<Response>> send_head(Request request);
  Task<Result<std::string>> forward(std::string encoded);  // Source::forward()

  // Sends until `parse` accepts the body. A cut document is retried like a cut connection.
  template <class T, class Parse>
  Task<Result<T>> fetch_document(const Request& request, const Parse& parse);

  RetryBudget new_budget() const { return client_->new_budget(); }
  // Waits before the next attempt. Fails with `cause` if the budget is spent.
  Task<Result<void>> back_off(const Request& request, RetryBudget& budget, Error cause);

  // These add the endpoint and the request to the text.
  Error failure(const Request& request, const Error& cause) const;
  Error failure(const Request& request, const Response& response) const;

  ServerKind server_kind() const { return server_kind_; }
  bool is_stopped() const { return is_stopped_; }
  void stop() {
    is_stopped_ = true;
    client_->stop();
  }

 private:
  Task<Result<Response>> send_by_any_route(const Request& request, RetryBudget& budget);
  Task<Result<Response>> send_by_relay(const Request& request, RetryBudget& budget);

  Clock& clock_;
  SourceSpec spec_;
  SourceOptions options_;
  bool is_stopped_ = false;
  std::unique_ptr<s3client::Client> client_;
  ServerKind server_kind_ = ServerKind::unknown;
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
    PREDA_CO_CHECK(co_await back_off(request, budget, cause));
  }
}

}  // namespace predastore::copy::s3source
