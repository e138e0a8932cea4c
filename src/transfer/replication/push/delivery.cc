#include "replication/push/delivery.h"

#include <utility>

#include "model/storage_class.h"
#include "s3wire/encryption/headers.h"
#include "s3wire/tagging.h"

namespace predastore::push {

Task<Result<bool>> Delivery::confirms_encryption(const ObjectRecord& record,
                                                 const ReplicaOptions& options) {
  PREDA_ASSERT(record.encryption.is_encrypted());
  const Fields all = replica_headers(record, options);
  const Capabilities::Header& algorithm = *all.find(s3::kEncryptionHeader);
  PREDA_CO_TRY(const s3client::Gate::Permit turn,
               co_await remote_.service().encryption_checks.enter());
  encryption_ = remote_.support_of(algorithm);
  if (encryption_ != Support::unknown) co_return encryption_ == Support::confirmed;
  Fields own = all;
  std::erase_if(own,
                [](const auto& each) { return !each.first.starts_with(s3::kEncryptionHeader); });
  Result<Support> probed = co_await probe_encryption(own);
  // A bucket policy may require other headers too.
  if (!probed && probed.error().code == ErrorCode::Unauthorized)
    probed = co_await probe_encryption(all);
  // B2 rejects SSE-KMS as invalid. The key could be the cause too, so this is not remembered.
  if (!probed && probed.error().code == ErrorCode::InvalidArgument &&
      destination_.accepts_plaintext && options.kms_key_id.empty()) {
    encryption_ = Support::rejected;
    co_return false;
  }
  if (!probed) co_return probed.error();
  encryption_ = *probed;
  remote_.set_support(algorithm, encryption_);
  co_return encryption_ == Support::confirmed;
}

// Starts an upload, and aborts it. MinIO and SeaweedFS confirm encryption only for a part.
Task<Result<Support>> Delivery::probe_encryption(Fields headers) {
  PREDA_CO_CHECK(place_.check_wanted());
  // Some services store a folder in another way.
  const std::string key = place_.key + (place_.key.ends_with('/') ? "probe" : "");
  Request request = remote_.request("POST", key);
  request.query["uploads"];
  request.headers = std::move(headers);
  Result<s3client::Response> response = co_await remote_.call(request);
  if (!response && response.error().code == ErrorCode::Unsupported) co_return Support::rejected;
  if (!response) co_return response.error();
  Request removal = remote_.request("DELETE", key);
  PREDA_CO_TRY(removal.query["uploadId"], s3client::parse_upload_id(response->body.text()));
  if (response->headers.get(s3::kEncryptionHeader).empty()) {
    request = removal;
    request.method = "PUT";
    request.query.emplace("partNumber", "1");
    request.body = Buffer::take(std::string{"probe"});
    response = co_await remote_.call(request);
  }
  (void)co_await remote_.call(removal);
  if (!response) co_return response.error();
  const bool is_confirmed = !response->headers.get(s3::kEncryptionHeader).empty();
  co_return is_confirmed ? Support::confirmed : Support::ignored;
}

Task<Result<s3client::Response>> Delivery::upload(Content& content, const ReplicaOptions& options,
                                                  const RemoteObject& seen) {
  PREDA_ASSERT(!content.record().encryption.is_encrypted() || encryption_ == Support::confirmed ||
               destination_.accepts_plaintext);
  headers_ = replica_headers(content.record(), options);
  if (encryption_ == Support::rejected) {
    headers_.erase(s3::kEncryptionHeader);
    headers_.erase(s3::kKmsKeyIdHeader);
  }
  const PartSizes sizes = destination_.needs_equal_parts ? PartSizes::equal : PartSizes::original;
  drop_rejected_headers(options);
  for (;;) {
    ReplicaWriter writer{place_, seen};
    Result<s3client::Response> response = co_await writer.upload(content, headers_, sizes);
    if (writer.may_arrive_late()) report_.may_arrive_late = true;
    if (response && writer.has_changed_parts()) omit(meta::Omission::part_sizes);
    const bool is_rejected = !response && (response.error().code == ErrorCode::Unsupported ||
                                           response.error().code == ErrorCode::InvalidArgument);
    if (!is_rejected || !drop_rejected_headers(options)) co_return response;
  }
}

bool Delivery::drop_rejected_headers(const ReplicaOptions& options) {
  const std::size_t count = headers_.size();
  const auto drop = [this](const char* name, meta::Omission omission) {
    const auto found = headers_.find(name);
    if (found == headers_.end() || remote_.support_of(*found) != Support::rejected) return;
    headers_.erase(found);
    omit(omission);
  };
  drop(kTaggingHeader, meta::Omission::tags);
  drop(kRedirectHeader, meta::Omission::redirect);
  if (options.storage_class.empty()) drop(kStorageClassHeader, meta::Omission::storage_class);
  return headers_.size() < count;
}

Task<Result<void>> Delivery::check_upload(const ObjectRecord& record, std::string version_id) {
  const auto wanted = headers_.find(kStorageClassHeader);
  if (wanted != headers_.end() && wanted->second != "STANDARD") {
    if (remote_.support_of(*wanted) == Support::unknown) {
      PREDA_CO_TRY(const RemoteObject stored, co_await remote_.head(place_.key));
      const bool is_kept = stored.storage_class == wanted->second;
      if (stored.exists)
        remote_.set_support(*wanted, is_kept ? Support::confirmed : Support::ignored);
    }
    if (remote_.support_of(*wanted) == Support::ignored) omit(meta::Omission::storage_class);
  }
  const auto tags = headers_.find(kTaggingHeader);
  if (tags == headers_.end() || remote_.support_of(*tags) == Support::confirmed)
    co_return Result<void>{};
  const Result<void> updated = co_await update_tags(record, std::move(version_id));
  // A key need not be allowed to read the tags that it has written.
  if (!updated && updated.error().code != ErrorCode::Unauthorized) co_return updated;
  co_return Result<void>{};
}

Task<Result<void>> Delivery::update_tags(const ObjectRecord& record, std::string version_id) {
  const Capabilities::Header header{kTaggingHeader, ""};
  const Fields tags = s3::tags_of(record);
  Result<bool> is_stored = false;
  if (remote_.support_of(header) != Support::rejected)
    is_stored = co_await store_tags(tags, version_id);
  if (!is_stored) {
    if (is_stored.error().code != ErrorCode::Unsupported) co_return is_stored.error();
    is_stored = false;
  }
  if (tags.empty()) co_return Result<void>{};
  if (*is_stored) {
    remote_.set_support(header, Support::confirmed);
  } else {
    omit(meta::Omission::tags);
  }
  co_return Result<void>{};
}

// False if the destination accepts tags, but does not return them.
Task<Result<bool>> Delivery::store_tags(const Fields& tags, const std::string& version_id) {
  PREDA_CO_TRY(Fields present, co_await remote_.fetch_tags(place_.key, version_id));
  if (present == tags) co_return true;
  PREDA_CO_CHECK(place_.check_wanted());
  const std::string document = tags.empty() ? std::string{} : s3::tagging_xml(tags);
  PREDA_CO_CHECK(co_await remote_.set_detail(place_.key, version_id, "tagging", document));
  if (!present.empty()) co_return true;
  PREDA_CO_TRY(present, co_await remote_.fetch_tags(place_.key, version_id));
  co_return !present.empty();
}

}  // namespace predastore::push
