#pragma once

#include <map>
#include <memory>
#include <string>

#include "outbound/client.h"
#include "s3client/documents.h"
#include "s3client/request_window.h"

namespace predastore::s3client {

using Fields = std::map<std::string, std::string>;

struct Request {
  std::string method = "GET";
  std::string path = "/";  // not encoded
  Fields query{};          // not encoded
  Fields headers{};        // names in lower case; all are signed
  Buffer body{};
  std::string bucket{};          // selects the region to sign for
  bool has_bucket_path = false;  // `path` starts with the bucket, which can move into the host name
  std::size_t body_max_bytes = std::size_t{2} << 20;  // of the response
  bool is_streamed = false;       // the body of a successful response is left on the connection
  bool holds_connection = false;  // the caller has one, and must not wait for another
  bool accepts_encodings = false;
  bool is_repeatable = true;  // false: one attempt, because a second one could add a version
  // Replaces `body`, and gets one attempt. It is not signed, so the caller sets Content-MD5.
  outbound::UploadStream upload{};
};

// The unread body of a response. It counts as one of the client's connections.
struct Connection {
  Gate::Permit slot;
  std::unique_ptr<outbound::Body> body;
};

struct Response {
  unsigned status = 0;
  http::Headers headers{};
  Buffer body{};
  bool is_oversized = false;  // the body was discarded
  ServiceError error{};
  std::string signed_region{};
  std::string proxy_hint{};                  // if a forward proxy may have sent this response
  std::unique_ptr<Connection> connection{};  // only after a successful streamed request

  // CompleteMultipartUpload can fail after the server has sent status 200.
  bool is_success() const { return status / 100 == 2 && error.code.empty(); }
};

std::string encoded_target(std::string_view path, const Fields& query);

bool is_from_s3(const Response& response);  // not from a proxy or another kind of server
bool is_throttled(const Response& response);
bool is_retryable(const Response& response);
std::string reported_region(const Response& response);  // empty unless it is a valid name
// The region that the server demands instead of the signed one. Empty if there is none.
std::string demanded_region(const Response& response);
std::string status_text(const Response& response);  // "HTTP 403 AccessDenied: Access denied"

}  // namespace predastore::s3client
