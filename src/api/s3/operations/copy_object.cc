#include <memory>
#include <optional>
#include <utility>

#include "base/reason.h"
#include "env/backoff.h"
#include "model/limits.h"
#include "model/storage_class.h"
#include "s3/copy_body.h"
#include "s3/copy_source.h"
#include "s3/encryption/data_keys.h"
#include "s3/lifecycle/expiry_headers.h"
#include "s3/operations/operations.h"
#include "s3/operations/write_condition.h"
#include "s3/read_plan.h"
#include "s3/slow_answer.h"
#include "s3/throttling/account_quota.h"
#include "s3wire/checksums.h"
#include "s3wire/dates.h"
#include "s3wire/encryption/headers.h"
#include "s3wire/object_headers.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

// Concurrent copies of one object invalidate each other, so they must not repeat in step.
constexpr Backoff kSelfCopyBackoff{5ms, 100ms};

// Each attempt writes all data again.
int self_copy_attempts_max(const ObjectRecord& source) {
  constexpr std::uint64_t kSmallObjectBytes = 1 << 20;
  return source.size_bytes <= kSmallObjectBytes ? 20 : 5;
}

// A default that the source does not have yet counts too. Only a customer's key can be removed.
bool changes_encryption(const Call& call, const ObjectEncryption& from,
                        const ObjectEncryption& to) {
  if (call.headers().find(kEncryptionHeader) != nullptr) return true;
  if (from.mode == EncryptionMode::sse_c || to.mode == EncryptionMode::sse_c) return true;
  return to.is_encrypted() && (from.mode != to.mode || from.kms_key_id != to.kms_key_id);
}

// A copy of a thing onto itself has to change something, unless it restores a version.
S3Result<void> check_self_copy(const Call& call, const CopySource& source, bool is_replaced) {
  if (is_replaced || source.bucket != call.bucket() || source.key != call.key()) return {};
  if (!source.version_id.empty() && call.permit.bucket().was_versioned()) return {};
  for (const char* change :
       {"x-amz-website-redirect-location", "x-amz-checksum-algorithm", kStorageClassHeader}) {
    if (call.headers().find(change) != nullptr) return {};
  }
  return S3Error{S3Code::InvalidRequest,
                 "This copy request is illegal because it is trying to copy an object to itself "
                 "without changing the object's metadata, storage class, website redirect location "
                 "or encryption attributes."};
}

// The new object's own headers, or the source's but for where it redirects to and its class.
S3Result<ObjectHeaders> headers_of_copy(const Call& call, const ObjectRecord& source,
                                        bool is_replaced, bool has_new_tags) {
  PREDA_TRY(ObjectHeaders asked, new_object_headers(call));
  ObjectHeaders made{source.headers, source.user_metadata};
  if (is_replaced) made = asked;
  made.user_metadata.erase(kReplicaMetadata);  // the copy of a replica is an ordinary object
  const auto take = [&made](const std::map<std::string, std::string>& from, const char* name) {
    made.headers.erase(name);
    if (const auto at = from.find(name); at != from.end()) made.headers.insert(*at);
  };
  take(asked.headers, "x-amz-website-redirect-location");
  take(asked.headers, kStorageClassHeader);
  take(has_new_tags ? asked.headers : source.headers, kTaggingHeader);
  return made;
}

std::string result_xml(const ObjectRecord& record) {
  XmlWriter xml;
  xml.open_root("CopyObjectResult")
      .element("LastModified", iso8601(record.last_modified_ms))
      .element("ETag", quoted_etag(record.etag));
  if (record.checksum.algorithm != ChecksumAlgorithm::none) {
    xml.element(checksum_element(record.checksum.algorithm), checksum_text(record.checksum, 1))
        .element("ChecksumType", checksum_type_name(record.checksum.type));
  }
  xml.close();
  return std::move(xml).take();
}

// Whether a write to the target also changes the source. Other version ids than null always select
// the same data, so their copy is a restore that may replace any concurrent write.
bool overwrites_its_source(const Call& call) {
  const CopySource& source = *call.targets.source;
  return source.bucket == call.bucket() && source.key == call.key() &&
         (source.version_id.empty() || source.version_id == kNullVersionId);
}

// One CopyObject request. A copy that overwrites its source commits only if the source is
// unchanged, and otherwise starts again, because it would undo the concurrent write.
class ObjectCopy {
 public:
  // `call` outlives this.
  explicit ObjectCopy(Call& call) : call_(call), is_guarded_(overwrites_its_source(call)) {}

  Task<S3Result<Reply>> run() {
    PREDA_CO_CHECK(co_await parse());
    PREDA_CO_CHECK(co_await open());
    http::Headers known = new_encryption_headers(encryption_.record, call_.headers());
    // A further attempt may read another version, after a slow response has sent its headers.
    if (!is_guarded_) known.add(copy_source_headers(reader_->record()));
    SlowAnswer answer{call_, std::move(known)};
    S3Result<ObjectRecord> stored = co_await answer.wait_for(store());
    const CopySource& source = *call_.targets.source;
    const ObjectRecord& record = reader_->record();
    call_.object_bytes = record.size_bytes;
    call_.also_done.push_back(
        {"REST.COPY.OBJECT_GET", source.bucket, source.key, record.size_bytes, record.version_id});
    S3Result<Reply> outcome = S3Code::InternalError;
    if (stored) {
      outcome = xml_reply(result_xml(*stored));
      if (is_guarded_) outcome->headers.add(copy_source_headers(record));
      report_new_version(call_, *stored, *outcome);
      if (has_lifecycle(call_)) co_await add_expiration_header(call_, *stored, outcome->headers);
    } else {
      outcome = std::move(stored).error();
    }
    co_return co_await answer.finish(std::move(outcome));
  }

 private:
  Task<S3Result<void>> parse() {
    PREDA_CO_CHECK(refuse_unbuilt(call_.headers()));
    PREDA_CO_TRY(is_replaced_, replaces(call_.headers(), "x-amz-metadata-directive"));
    PREDA_CO_TRY(has_new_tags_, replaces(call_.headers(), "x-amz-tagging-directive"));
    PREDA_CO_TRY(condition_, co_await WriteCondition::resolve(call_));
    PREDA_CO_TRY(algorithm_, copy_algorithm(call_.headers()));
    PREDA_CO_TRY(lock_, co_await lock_of_new_object(call_));
    PREDA_CO_TRY(encryption_, co_await new_encryption(call_));
    co_return S3Result<void>{};
  }

  // Looks up the source, and decides everything that depends on it, including access.
  Task<S3Result<void>> open() {
    PREDA_CO_TRY(reader_, co_await open_source(call_));
    const ObjectRecord& record = reader_->record();
    if (!changes_encryption(call_, record.encryption, encryption_.record)) {
      PREDA_CO_CHECK(check_self_copy(call_, *call_.targets.source, is_replaced_));
    }
    if (record.size_bytes > kPutSizeMaxBytes) {
      co_return S3Error{S3Code::InvalidRequest,
                        "The specified copy source is larger than the maximum allowable size for a "
                        "copy source: " +
                            std::to_string(kPutSizeMaxBytes)};
    }
    PREDA_CO_TRY(headers_, headers_of_copy(call_, record, is_replaced_, has_new_tags_));
    co_return S3Result<void>{};
  }

  Task<S3Result<ObjectRecord>> store() {
    Backoff backoff = kSelfCopyBackoff;
    for (int attempt = 1;; ++attempt) {
      object::PutRequest put = put_request(call_, encryption_);
      put.headers = headers_.headers;
      put.user_metadata = headers_.user_metadata;
      put.precondition = condition_.precondition();
      put.lock = lock_;
      if (is_guarded_)
        put.precondition.source = meta::ExpectedVersion{call_.targets.source->version_id,
                                                        meta::guard_digest(reader_->record())};
      Result<ObjectRecord> stored = co_await write(std::move(put));
      if (stored) co_return *std::move(stored);
      if (reason_of(stored) != Reason::version_changed ||
          attempt >= self_copy_attempts_max(reader_->record()))
        co_return condition_.explain(to_s3_error(stored.error(), ErrorContext::write));
      co_await sleep_for(call_.services.env.clock, backoff.next(call_.services.env.random));
      PREDA_CO_CHECK(co_await open());
    }
  }

  Task<Result<ObjectRecord>> write(object::PutRequest put) {
    const ObjectRecord& record = reader_->record();
    CopyBody body{call_.services.env, *reader_, 0, record.size_bytes,
                  checksum_of_copy(record.checksum, algorithm_)};
    put.body = &body;
    body.start();
    Result<ObjectRecord> stored = co_await put_within_quota(call_, std::move(put));
    co_await body.stop();
    co_return stored;
  }

  Call& call_;
  bool is_guarded_;
  bool is_replaced_ = false;
  bool has_new_tags_ = false;
  WriteCondition condition_;
  ChecksumAlgorithm algorithm_ = ChecksumAlgorithm::none;
  ObjectLock lock_;
  object::NewEncryption encryption_;
  // Of the current attempt.
  std::unique_ptr<object::ObjectReader> reader_;
  ObjectHeaders headers_;
};

}  // namespace

Task<S3Result<Reply>> copy_object(Call& call) {
  ObjectCopy copy{call};
  co_return co_await copy.run();
}

}  // namespace predastore::s3
