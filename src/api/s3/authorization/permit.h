#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "access/bucket/decide.h"
#include "s3/authorization/condition_keys.h"
#include "s3/listing.h"

namespace predastore::s3 {

// Proof that a request may run its operation on one incarnation of its bucket. Only an Authorizer
// creates one.
class Permit {
 public:
  const AccessRequest& request() const { return request_; }
  const access::AccessState& state() const { return *state_; }
  const access::Identity& identity() const { return *identity_; }
  // For operations without an existing bucket, a default bucket in the caller's account.
  const access::BucketAccess& bucket() const { return *bucket_; }
  // Selects the owner's message, if the error has one and the caller is of the bucket's account.
  void disclose(S3Error& error) const {
    if (!error.owner_message.empty() && identity().account.id == bucket().account(state()))
      error.message = error.owner_message;
  }
  const std::string& bucket_account() const { return bucket_->account(*state_); }
  bool has_minio_profile() const { return state_->options().has_minio_profile; }
  Owners owners() const;
  DocumentLease::Requester requester() const;
  Client client() const { return client_of(request_.exchange, endpoint_.trusted_proxies); }

  // An operation passes every record that it serves. NoSuchBucket if the record belongs to another
  // incarnation. If its tags, owner or ACL matter, the request is decided again.
  S3Result<void> confirm(const ObjectRecord& object);
  S3Result<void> confirm_source(const ObjectRecord& source);
  S3Result<void> confirm(Incarnation incarnation);

  // Decisions about resources that only the operation knows.
  S3Result<void> require(const access::BucketAction& action, const ActionScope& scope = {});
  S3Result<void> require_delete(std::string_view key, std::string_view version,
                                std::string_view etag);
  // Whether the caller may send the bucket's events to a target, which need not exist.
  S3Result<void> require_target(std::string_view name);
  // Whether the caller may read all versions below a prefix, and send them to a target.
  S3Result<void> require_replication(std::string_view target, const std::string& prefix);
  // Whether the caller may store the request's object as a replica, which is not sent on.
  S3Result<void> require_sender(bool is_strict);
  bool may_list(const access::BucketAccess& listed, std::string_view prefix);
  // Whether a response may reveal what `action` would return about the confirmed object.
  bool may_read(std::string_view action);
  // The same for an entry of a listing. An empty `version` selects the current one.
  bool may_read_listed(std::string_view action, std::string_view key, const ObjectRecord& record,
                       std::string_view version);
  // Whether the request asks to bypass GOVERNANCE retention, and the caller may.
  bool bypasses_governance(std::string_view key, std::string_view version);
  // ListBuckets must omit the buckets that the caller may not list.
  bool filters_buckets() const { return filters_buckets_; }
  bool may_see(const access::BucketAccess& listed);
  // As at AWS, a caller without access to any bucket is denied. MinIO returns an empty list.
  S3Result<void> check_empty_bucket_list();

  // Replaces the owner and ACL in the headers of a new object or upload.
  void set_ownership(access::StoredHeaders& headers) const;
  // Turns NoSuchKey and NoSuchVersion into AccessDenied for a reader who may not list the bucket.
  S3Error conceal(S3Error error);
  // The request's body, if the decision had to read it.
  const Buffer* document() const { return facts_.document.peek(); }

 private:
  friend class Authorizer;
  Permit(const Endpoint& endpoint, const AccessRequest& request);

  // Decides all that the request needs. The result is void while facts_.is_pending().
  S3Result<void> evaluate();
  S3Result<void> check_leading_slashes() const;
  S3Result<void> check_expected_owners() const;
  S3Result<void> check_operation();
  S3Result<void> check_source();
  bool may_list_etag(std::string_view key, const ActionScope& scope);
  S3Result<void> check_new_object();
  S3Result<void> check_new_acl();
  S3Result<void> check_new_bucket();
  S3Result<void> require_on_object(access::BucketAction action, const ActionScope& scope);
  S3Result<void> reevaluate(ObjectFact& fact, const ObjectRecord& record);
  access::policy::Decision decide(access::BucketAction action, const ActionScope& scope);
  ActionScope object_scope();
  bool is_in_bucket_account() const { return identity_->account.id == bucket_account(); }
  const std::string& object_key() const { return request_.targets.address.key; }

  const Endpoint& endpoint_;
  const AccessRequest& request_;
  access::AccessStatePtr state_;
  access::IdentityPtr identity_;
  access::BucketAccessPtr bucket_;
  access::BucketAccessPtr source_bucket_;  // without a source, the same bucket
  RequestFacts facts_;
  access::StoredHeaders ownership_;  // of the new object
  bool is_confirmed_ = false;
  bool filters_buckets_ = false;
};

}  // namespace predastore::s3
