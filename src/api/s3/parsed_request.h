#pragma once

#include <optional>
#include <string_view>

#include "http/message.h"
#include "s3wire/error_table.h"
#include "s3wire/query.h"

namespace predastore::s3 {

// The canonical form of a request. The signature check, the router and the operation all read this
// form, so they cannot disagree about a value:
// - The query is decoded, and a repeated parameter is rejected.
// - A repeated header is one comma-separated value, which is what both signature versions sign.
// - Headers that a presigned URL carries in its query are headers, unless they were also sent as
//   such.
class ParsedRequest {
 public:
  // `sent` outlives the result. Fails with InvalidURI or InvalidArgument. `repeatable` is passed to
  // Query::parse.
  static S3Result<ParsedRequest> parse(const http::RequestHead& sent,
                                       std::string_view repeatable = {});
  static S3Result<ParsedRequest> parse(http::RequestHead&&, std::string_view = {}) = delete;

  // Each header name occurs once. The target is unchanged.
  const http::RequestHead& head() const { return rewritten_ ? *rewritten_ : *sent_; }
  const http::Headers& headers() const { return head().headers; }
  const Query& query() const { return query_; }
  // The request claims a Version 2 signature, and no other.
  bool is_version_2() const { return is_version_2_; }

  // For the MinIO profile, between the signature check and the router.
  void remove_empty_version_ids();

 private:
  explicit ParsedRequest(const http::RequestHead& sent) : sent_(&sent) {}

  const http::RequestHead* sent_;
  std::optional<http::RequestHead> rewritten_;  // most requests are canonical as sent
  Query query_;
  bool is_version_2_ = false;
};

// Whether Signature Version 2 signs this header. `name` is in lower case.
bool is_v2_signed_header(std::string_view name);

}  // namespace predastore::s3
