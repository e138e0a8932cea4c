#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/environment.h"
#include "env/sync.h"
#include "http/server.h"
#include "meta/bucket_service.h"
#include "object/object_store.h"
#include "s3/auth/authenticate.h"
#include "s3/authorization/permit.h"
#include "s3/error_translation.h"
#include "s3/listing.h"
#include "s3/operation.h"
#include "s3/router.h"
#include "s3wire/error_table.h"
#include "s3wire/query.h"

namespace predastore::access {
class AccountUsage;
}
namespace predastore::kms {
class KeyService;
}
namespace predastore::lifecycle {
class RulesCache;
}

namespace predastore::s3 {

class Authorizer;
class DocumentLease;
class FeedReaders;
class PacedExchange;
class RateLimiter;
struct PageRead;

// What every operation works on; all of it outlives the gateway.
struct Services {
  Environment env;
  object::ObjectStore& objects;
  meta::BucketService& buckets;
  kms::KeyService* keys = nullptr;  // null: only SSE-C is available
};

// What an operation answers. A body that was streamed is sent already.
struct Reply {
  unsigned status = 200;
  http::Headers headers;
  std::string body;
  bool is_sent = false;
  // Of an error that was told in a body, behind a head that said 200; for the log and the metrics.
  std::string_view error_code{};
  std::string error_detail{};
  std::shared_ptr<const Denial> denial{};  // of a part of a successful request; for traces
};
Reply xml_reply(std::string document);

// What one request did besides, for access logs: each key that it deleted, the source of a copy.
struct AlsoDone {
  std::string operation;  // "BATCH.DELETE.OBJECT"
  std::string bucket;
  std::string key;
  std::optional<std::uint64_t> object_bytes{};
  std::string version_id{};
};

// One authorized request on its way through one operation. Lives in the gateway's coroutine for
// as long as the operation runs.
struct Call {
  Services services;
  http::Exchange& exchange;
  AuthenticatedRequest& request;
  const OperationInfo& operation;
  const Targets& targets;
  const Query& query;
  Permit& permit;
  Authorizer& authorizer;
  lifecycle::RulesCache& lifecycle_rules;
  const std::string& request_id;
  const std::string& region;
  RsConfig rs;  // of buckets that are made
  Duration metadata_timeout;
  Duration answer_patience;  // see SlowAnswer
  DocumentLease& document_memory;
  http::Headers common_headers;  // of every answer to this request; its head takes them

  std::uint64_t bytes_in = 0;
  std::uint64_t bytes_out = 0;
  std::string log_detail{};                     // why a streamed answer broke off
  std::optional<std::uint64_t> object_bytes{};  // the whole size of the object
  std::vector<AlsoDone> also_done{};
  std::string created_version_id{};               // for the logs
  const PageRead* page = nullptr;                 // set if a website reads the object
  const FeedReaders* feed_readers = nullptr;      // of the node
  RateLimiter* rate_limiter = nullptr;            // likewise
  access::AccountUsage* account_usage = nullptr;  // likewise
  PacedExchange* pacing = nullptr;
  bool is_temporary = false;                                            // see GatewayOptions
  std::shared_ptr<const meta::DocumentCondition> document_condition{};  // for write_deadline()
  std::function<void()> release_turn{};  // admits another request while this one waits

  meta::BucketService& buckets() const { return services.buckets; }
  object::ObjectStore& objects() const { return services.objects; }
  const http::Headers& headers() const { return request.headers(); }
  const std::string& bucket() const { return targets.address.bucket; }
  const std::string& key() const { return targets.address.key; }
  object::ObjectName object_name() const { return {bucket(), key(), targets.version_id}; }
  // Queues for the most memory that the operation's documents can need; SlowDown after the timeout.
  // The gateway later reduces the charge to the size of the response.
  Task<S3Result<void>> reserve(std::uint64_t bytes);
  Instant deadline() const { return services.env.clock.now() + metadata_timeout; }
  // For what changes something: never for a client that has given up, which may have sent the same
  // through another node since, and then something newer. Only in the permit's bucket.
  meta::WriteDeadline write_deadline() const {
    meta::WriteDeadline write{deadline(), still_wanted()};
    write.incarnation = permit.bucket().incarnation;
    write.document_condition = document_condition;
    return write;
  }
  // write_deadline() with the cause, for a command that can add an event to the change feed.
  meta::WriteDeadline event_deadline() const;
  std::shared_ptr<const meta::Cause> cause() const;
  std::function<bool()> still_wanted() const {
    return [&exchange = exchange] { return !exchange.is_given_up(); };
  }
};

// The body of a PUT: at most `max_bytes`, counted for the log.
class LimitedBody : public object::BodySource {
 public:
  LimitedBody(Call& call, std::uint64_t max_bytes) : call_(call), max_bytes_(max_bytes) {}

  Task<Result<Buffer>> read(std::size_t max_bytes) override;
  std::optional<std::uint64_t> size_bytes() const override;
  ObjectChecksum checksum() const override;
  Md5Check delegate_md5() override { return call_.request.body().delegate_md5(); }
  // What the client is to hear when an operation that read this body failed with `error`: the
  // body's own fault, if it was that.
  S3Error explain(const Error& error, ErrorContext context) const;

 private:
  Call& call_;
  std::uint64_t max_bytes_;
  bool is_too_large_ = false;
};

S3Error from_auth_error(const AuthError& error);

// An XML body of at most `max_bytes`; empty when the request has none. The client sets the pace, so
// the permit is renewed afterwards, which invalidates references into it.
Task<S3Result<Buffer>> read_document(Call& call, std::size_t max_bytes);
// The same for a small body, outside the memory budget of documents.
Task<S3Result<Buffer>> read_body(AuthenticatedRequest& request, std::size_t max_bytes);

}  // namespace predastore::s3
