#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "env/environment.h"
#include "s3client/message.h"

namespace predastore::push {

inline constexpr const char* kRedirectHeader = "x-amz-website-redirect-location";

enum class Support : std::uint8_t { unknown, confirmed, ignored, rejected };

// Which optional headers the buckets of one service support, as its responses have shown. An entry
// expires after a minute, so that a change of the service takes effect.
class Capabilities {
 public:
  using Header = s3client::Fields::value_type;

  explicit Capabilities(Clock& clock) : clock_(clock) {}

  Support of(const std::string& bucket, const Header& header) const;
  void set(const std::string& bucket, const Header& header, Support support);
  // Notes the headers that an error names as unsupported. An invalid value does not count.
  void learn(const s3client::Request& request, const s3client::Response& response);
  bool rejects_any(const s3client::Request& request) const;

 private:
  Clock& clock_;
  std::map<std::string, std::pair<Support, Instant>> entries_;  // with their expiry
};

// Whether the service lacks the operation, or a header of the request.
bool is_unsupported(const s3client::Response& response);

}  // namespace predastore::push
