#pragma once

#include <optional>

#include "s3/gateway.h"
#include "s3/website/page_read.h"
#include "s3/website/routing.h"

namespace predastore::s3 {

// One request to the website endpoint. It reads objects only through Gateway::operate, as the
// anonymous user.
class Gateway::WebsiteRequest {
 public:
  WebsiteRequest(Gateway& gateway, http::Exchange& exchange, Trace& trace)
      : gateway_(gateway), exchange_(exchange), trace_(trace) {}

  // Errors become HTML pages.
  static Task<S3Result<Reply>> serve(Gateway& gateway, http::Exchange& exchange, Trace& trace);

 private:
  Task<S3Result<Reply>> run();
  Task<S3Result<WebsiteCache::WebsitePtr>> find_site();
  Task<S3Result<Reply>> serve_page(const Website& site);
  Task<S3Result<Reply>> serve_error(const Website& site, S3Error error);
  Task<S3Result<Reply>> read(const PageRead& page);
  Reply error_page(S3Error error);
  Instant deadline() const;

  Gateway& gateway_;
  http::Exchange& exchange_;
  Trace& trace_;
  WebsiteUrl url_;
  std::optional<S3Error> document_error_;
};

}  // namespace predastore::s3
