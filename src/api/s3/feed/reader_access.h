#pragma once

#include <optional>
#include <string>

#include "s3/authorization/authorizer.h"

namespace predastore::meta::pb {
class Change;
}

namespace predastore::s3 {

// The first step of a request for a feed: the caller must be allowed to list the requested prefix.
S3Result<void> check_feed_request(Call& call);

// What the reader of a feed may see now. Such a request can run for days, so each page is decided
// like a new request, with the current credentials, policies and time.
class ReaderAccess final : private AuthenticatedRequest {
 public:
  explicit ReaderAccess(Call& call);
  ReaderAccess(const ReaderAccess&) = delete;
  ReaderAccess& operator=(const ReaderAccess&) = delete;

  // ChangesExpired if the bucket was re-created.
  Task<S3Result<void>> renew(Freshness freshness, Instant deadline);
  // After renew(): removes the fields that a listing would not show. A listener also keeps the
  // metadata of an object that it may read. False hides the whole change.
  bool redact(meta::pb::Change& change);
  bool is_listener() const { return call_.operation.selector == "events"; }

 private:
  enum class Visibility : std::uint8_t { none, by_key, all };

  Task<S3Result<void>> renew_credential(Instant deadline);
  Visibility visibility_for(std::string_view action);
  bool is_visible(std::string_view action, Visibility visibility, std::string_view key);
  bool may_read(const meta::pb::Change& change);
  void redact_metadata(meta::pb::Change& change);

  const Signer& signer() const override { return signer_; }
  const http::Headers& headers() const override { return call_.headers(); }
  bool announces_body() const override { return false; }
  bool has_integrity_header() const override { return false; }
  RequestBody& body() override { return call_.request.body(); }

  Call& call_;
  std::string prefix_;
  Signer signer_;
  AccessRequest request_;
  std::optional<Permit> permit_;
  Visibility objects_ = Visibility::none;
  Visibility versions_ = Visibility::none;
};

}  // namespace predastore::s3
