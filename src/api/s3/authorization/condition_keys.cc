#include "s3/authorization/condition_keys.h"

#include <chrono>
#include <utility>

#include "access/bucket/acl_syntax.h"
#include "s3wire/dates.h"
#include "s3wire/encryption/headers.h"
#include "s3wire/object_lock.h"
#include "s3wire/sigv4.h"

namespace predastore::s3 {
namespace {

using KeyValues = access::policy::Context::Values;

bool strip_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

KeyValues if_present(const std::string* value) {
  return value == nullptr ? KeyValues{} : KeyValues{*value};
}

KeyValues unless_empty(std::string_view value) {
  return value.empty() ? KeyValues{} : KeyValues{std::string{value}};
}

KeyValues truth_value(bool value) { return {value ? "true" : "false"}; }

// The operation rejects invalid tags.
Tags valid_tags(S3Result<Tags> parsed) { return parsed ? *std::move(parsed) : Tags{}; }

std::string_view stored_header(ObjectFact& fact, const std::string& name) {
  const access::StoredHeaders* headers = fact.use();
  if (headers == nullptr || !headers->contains(name)) return {};
  return headers->at(name);
}

Tags stored_tags(ObjectFact& fact) {
  return valid_tags(parse_tagging_header(stored_header(fact, kTaggingHeader)));
}

KeyValues tag_values(const Tags& tags, std::string_view name) {
  KeyValues values;
  for (const auto& [key, value] : tags) {
    if (http::equal_ignoring_case(key, name)) values.push_back(value);
  }
  return values;
}

KeyValues tag_names(const Tags& tags) {
  KeyValues names;
  for (const auto& tag : tags) names.push_back(tag.first);
  return names;
}

}  // namespace

KeyValues ConditionKeys::find(std::string_view key) const {
  if (key.starts_with("aws:")) return global_key(key);
  if (strip_prefix(key, "s3:")) return s3_key(key);
  if (key == "predastore:bucketversioning" && versioning_ != Versioning::never_enabled)
    return {versioning_ == Versioning::enabled ? "Enabled" : "Suspended"};
  return {};
}

KeyValues ConditionKeys::global_key(std::string_view key) const {
  if (strip_prefix(key, "aws:requesttag/")) return tag_values(requested_bucket().tags, key);
  if (key != "aws:tagkeys") {
    if (!global_keys_)
      global_keys_ = context_of(client(), request_.exchange.request().headers, request_.received,
                                endpoint_.region);
    return global_keys_->find(key);
  }
  if (!request_.has_action("s3:UntagResource")) return tag_names(requested_bucket().tags);
  KeyValues removed;
  for (const Query::Parameter& parameter : request_.query.parameters()) {
    if (parameter.name == kTagKeysParameter) removed.push_back(parameter.value);
  }
  return removed;
}

KeyValues ConditionKeys::s3_key(std::string_view name) const {
  const OperationInfo& operation = request_.operation;
  if (name == "prefix" && scope_.prefix) return {std::string{*scope_.prefix}};
  if (name == "prefix" || name == "delimiter" || name == "max-keys") {
    if (operation.parameters.find(name) == std::string_view::npos) return {};
    return if_present(request_.query.find(name));
  }
  if (name == "versionid") return unless_empty(scope_.version.value_or(""));
  if (scope_.object != nullptr && strip_prefix(name, "existingobjecttag/")) {
    if (!existing_tags_) existing_tags_ = stored_tags(*scope_.object);
    return tag_values(*existing_tags_, name);
  }
  if (const bool is_list = name == "requestobjecttagkeys";
      is_list || strip_prefix(name, "requestobjecttag/")) {
    if (!requested_tags_) requested_tags_ = requested_object_tags();
    return is_list ? tag_names(*requested_tags_) : tag_values(*requested_tags_, name);
  }
  if (name == "locationconstraint") return unless_empty(requested_bucket().location_constraint);
  if (name == "objectcreationoperation" && request_.has_action("s3:PutObject"))
    return truth_value(operation.selector != "uploads" && operation.selector2 != "partNumber");
  if (strip_prefix(name, "object-lock-")) return lock_key(name);
  if (name.starts_with("x-amz-")) return header_key(name);
  // A rename accepts ETags too, but only "*" prevents an overwrite.
  if (name == "if-none-match" && request_.headers().get(name) != "*") return {};
  if ((name == "if-match" || name == "if-none-match") && operation.name != "DeleteObjects")
    return unless_empty(request_.headers().get(name));
  if (name == "tlsversion") {
    if (client().is_proxied) return {};
    const http::TlsSession session = request_.exchange.tls_session();
    std::string_view version = session.version;
    strip_prefix(version, "TLSv");
    return unless_empty(version);
  }
  return signature_key(name);
}

KeyValues ConditionKeys::signature_key(std::string_view name) const {
  const Signer& signer = request_.authenticated.signer();
  if (signer.is_anonymous()) return {};
  if (name == "signatureversion") return {signer.v4_time ? "AWS4-HMAC-SHA256" : "AWS"};
  if (name == "signatureage" && signer.v4_time && signer.place != Signer::Place::header)
    return {std::to_string((request_.received - *signer.v4_time) / 1ms)};
  if (name != "authtype") return {};
  if (signer.place == Signer::Place::form) return {"POST"};
  return {signer.place == Signer::Place::query ? "REST-QUERY-STRING" : "REST-HEADER"};
}

KeyValues ConditionKeys::header_key(std::string_view name) const {
  if (name == "x-amz-copy-source") {
    const std::optional<CopySource>& source = request_.targets.source;
    return source ? KeyValues{source->bucket + '/' + source->key} : KeyValues{};
  }
  if (name == "x-amz-content-sha256") {
    const std::string* hash = request_.exchange.request().headers.find(name);
    const bool is_form = request_.authenticated.signer().place == Signer::Place::form;
    return {hash == nullptr || is_form ? "UNSIGNED-PAYLOAD" : *hash};
  }
  if (request_.is_rename()) return {};
  if (name.find("server-side-encryption") != std::string_view::npos) return encryption_key(name);
  if (!request_.continues_upload()) return if_present(request_.headers().find(name));
  // Clients send the object's settings only with CreateMultipartUpload.
  const std::string stored =
      std::string{is_acl_header(name) ? access::kUploadAclPrefix : ""}.append(name);
  const std::string_view value = stored_header(facts_.upload, stored);
  return unless_empty(value.empty() && name == "x-amz-storage-class" ? "STANDARD" : value);
}

// A customer's key is no condition key. A master key has one value, however a request spells it.
KeyValues ConditionKeys::encryption_key(std::string_view name) const {
  if (name.find("customer-key") != std::string_view::npos) return {};
  http::Headers of_upload;
  if (request_.continues_upload()) {
    facts_.upload.use();
    of_upload = new_encryption_headers(facts_.upload_encryption, {});
  }
  const bool is_of_upload = request_.continues_upload() && name != kSourceKeyHeaders.algorithm;
  const std::string_view value = (is_of_upload ? of_upload : request_.headers()).get(name);
  return unless_empty(name == kKmsKeyIdHeader ? master_key_name(value) : value);
}

KeyValues ConditionKeys::lock_key(std::string_view name) const {
  if (!requested_lock_) requested_lock_ = requested_lock();
  if (name == "legal-hold") return unless_empty(legal_hold_name(requested_lock_->legal_hold));
  const Retention& retention = requested_lock_->retention;
  if (retention.mode == RetentionMode::none) return {};
  if (name == "mode") return {std::string{retention_mode_name(retention.mode)}};
  if (name == "retain-until-date") return {iso8601(retention.until_ms)};
  if (name != "remaining-retention-days") return {};
  // Rounded up, so that "ten days from now" is ten days when the request arrives.
  const auto remaining =
      std::chrono::milliseconds{retention.until_ms} - request_.received.time_since_epoch();
  return {std::to_string(std::chrono::ceil<std::chrono::days>(remaining).count())};
}

// The operation rejects an invalid lock.
ObjectLock ConditionKeys::requested_lock() const {
  ObjectLock lock;
  if (request_.has_action("s3:PutObjectRetention")) {
    if (const auto retention = parse_retention(document())) lock.retention = *retention;
  } else if (request_.has_action("s3:PutObjectLegalHold")) {
    if (const auto hold = parse_legal_hold(document())) lock.legal_hold = *hold;
  } else if (request_.continues_upload()) {
    facts_.upload.use();
    lock = facts_.upload_lock;
  } else if (request_.starts_object()) {
    if (const auto parsed = parse_lock_headers(request_.headers())) lock = *parsed;
  }
  return lock;
}

Tags ConditionKeys::requested_object_tags() const {
  if (request_.has_action("s3:PutObjectTagging"))
    return valid_tags(parse_tagging_document(document()));
  if (request_.continues_upload()) return stored_tags(facts_.upload);
  if (request_.copies_tags() || request_.is_rename()) return stored_tags(facts_.source);
  if (!request_.starts_object()) return {};
  return valid_tags(parse_tagging_header(request_.headers().get(kTaggingHeader)));
}

const CreateBucketDocument& ConditionKeys::requested_bucket() const {
  if (requested_bucket_) return *requested_bucket_;
  CreateBucketDocument& bucket = requested_bucket_.emplace();
  if (request_.has_action("s3:TagResource"))
    bucket.tags = valid_tags(parse_tag_resource(document()));
  if (request_.has_action("s3:CreateBucket")) {
    if (auto parsed = parse_create_bucket(document())) bucket = *std::move(parsed);
  }
  return bucket;
}

const Client& ConditionKeys::client() const {
  if (!client_) client_ = client_of(request_.exchange, endpoint_.trusted_proxies);
  return *client_;
}

std::string_view ConditionKeys::document() const {
  const Buffer* body = facts_.document.use();
  return body == nullptr ? std::string_view{} : body->text();
}

}  // namespace predastore::s3
