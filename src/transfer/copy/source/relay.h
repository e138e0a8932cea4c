#pragma once

#include <string>

#include "copy/source/request.h"

namespace predastore::copy {

// Has another node send a request to the source. Used on one loop.
class Relay {
 public:
  struct Call {
    const SourceSpec& source;
    std::string request;  // from encode_relayed()
    Instant deadline;
    const bool* is_cancelled = nullptr;
  };

  virtual ~Relay() = default;
  // Whether this node is known to have no route.
  virtual bool is_needed(const SourceSpec& source) = 0;
  // Returns the result of Source::forward() on one other node. `call` outlives the task.
  virtual Task<Result<std::string>> send(const Call& call) = 0;
};

namespace s3source {

// A forwarded request and its response, as JSON. Only GET and HEAD can be expressed.
std::string encode_relayed(const Request& request);
std::string encode_relayed(const Response& response);
Result<Request> decode_relayed_request(std::string_view text);
Result<Response> decode_relayed_response(std::string_view text);

}  // namespace s3source
}  // namespace predastore::copy
