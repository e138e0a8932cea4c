#include "s3/authorization/authorizer.h"

#include <utility>

#include "s3/xml_requests.h"

namespace predastore::s3 {
namespace {

access::BucketAccessPtr default_bucket(const std::string& name, const access::Identity& owner) {
  return std::make_shared<const access::BucketAccess>(
      access::BucketAccess{name, {}, owner.account.id});
}

// Nothing was committed, so no error may report an unknown outcome.
Error commit_refusal(const S3Error& error) {
  if (error.code == S3Code::NoSuchBucket) return make_error(ErrorCode::NotFound, "bucket");
  if (error.status() < 500) return make_error(ErrorCode::Unauthorized, error.log_detail);
  return make_error(ErrorCode::Unavailable,
                    "failed to read the access policies: " + error.log_detail);
}

}  // namespace

Authorizer::Authorizer(Services services, access::AccessCache& identities, Endpoint endpoint,
                       std::shared_ptr<access::BucketCache::Changes> bucket_changes)
    : services_(std::move(services)),
      identities_(identities),
      endpoint_(std::move(endpoint)),
      buckets_(services_.env.clock, services_.buckets, std::move(bucket_changes)) {}

Freshness Authorizer::freshness_for(const AccessRequest& request) {
  const bool is_frequent =
      request.has_action("s3:GetObject") || request.has_action("s3:ListBucket") ||
      request.operation.name == "PutObject" || request.operation.name == "DeleteObject";
  return is_frequent ? Freshness::cached : Freshness::current;
}

Task<S3Result<Permit>> Authorizer::decide(const AccessRequest& request, Freshness freshness,
                                          Instant deadline) {
  Permit permit{endpoint_, request};
  if (last_state_ != permit.state_) last_state_ = permit.state_;
  const std::string& name = request.targets.address.bucket;
  const bool is_enabled = permit.state().is_enabled();
  if (!is_enabled || name.empty() || request.has_action("s3:CreateBucket")) {
    permit.bucket_ = default_bucket(name, permit.identity());
    permit.is_confirmed_ = true;
  } else {
    PREDA_CO_TRY(permit.bucket_, co_await find_bucket(name, freshness, deadline));
  }
  const std::optional<CopySource>& source = request.targets.source;
  if (source) permit.source_bucket_ = permit.bucket_;
  if (source && is_enabled && source->bucket != name) {
    auto found = co_await find_bucket(source->bucket, freshness, deadline);
    if (!found) co_return about_source(found.error(), *source);
    permit.source_bucket_ = *std::move(found);
  }
  S3Result<void> outcome = permit.evaluate();
  if (permit.facts_.is_pending()) outcome = co_await evaluate_with_facts(permit, deadline);
  if (!outcome) co_return std::move(outcome).error();
  co_return std::move(permit);
}

// Evaluates until the decision lacks no fact. Each round loads at least one of the four.
Task<S3Result<void>> Authorizer::evaluate_with_facts(Permit& permit, Instant deadline) {
  const AccessRequest& request = permit.request_;
  const Address& address = request.targets.address;
  RequestFacts& facts = permit.facts_;
  while (true) {
    if (facts.object.is_pending()) {
      PREDA_CO_CHECK(co_await load_object(facts.object, permit.bucket_, address.key));
    }
    if (facts.source.is_pending()) {
      PREDA_CO_CHECK(
          co_await load_object(facts.source, permit.source_bucket_, request.targets.source->key));
    }
    if (facts.upload.is_pending()) {
      const std::string id = request.query.get("uploadId");
      auto upload =
          as_s3(co_await services_.objects.get_upload(address.bucket, address.key, id, deadline));
      if (!upload && upload.error().code != S3Code::NoSuchUpload) co_return upload.error();
      facts.upload.value.emplace();
      if (upload) facts.upload.value = std::move(upload->headers);
    }
    if (facts.document.is_pending()) {
      PREDA_CO_TRY(facts.document.value,
                   co_await read_body(request.authenticated, kSmallBodyMaxBytes));
    }
    S3Result<void> outcome = permit.evaluate();
    if (!facts.is_pending()) co_return outcome;
  }
}

Task<S3Result<void>> Authorizer::load_object(ObjectFact& fact, access::BucketAccessPtr bucket,
                                             std::string key) {
  auto record = as_s3(co_await services_.objects.head_without_parts(bucket->name, std::move(key)));
  if (!record && record.error().code != S3Code::NoSuchKey) co_return record.error();
  if (record && record->incarnation != bucket->incarnation) co_return S3Code::NoSuchBucket;
  fact.is_missing = !record;
  fact.value.emplace();
  if (record) fact.value = std::move(record->headers);
  co_return S3Result<void>{};
}

Task<Result<void>> Authorizer::approve_commit(Permit& permit, ObjectRecord& record,
                                              Instant deadline) {
  if (!permit.state().is_enabled()) co_return Result<void>{};
  const std::string& name = permit.request_.targets.address.bucket;
  const auto state = as_s3(co_await identities_.state(deadline));
  if (!state) co_return commit_refusal(state.error());
  auto bucket = co_await find_bucket(name, Freshness::cached, deadline);
  const auto is_outdated = [&] {
    return bucket ? (*bucket)->incarnation != record.incarnation
                  : bucket.error().code == S3Code::NoSuchBucket;
  };
  if (is_outdated()) bucket = co_await find_bucket(name, Freshness::current, deadline);
  if (is_outdated()) co_return commit_refusal(S3Code::NoSuchBucket);
  if (!bucket) co_return commit_refusal(bucket.error());

  if (*state != permit.state_ && !permit.request_.authenticated.signer().is_anonymous()) {
    const std::string token{permit.request_.headers().get(kSecurityTokenHeader)};
    const auto now =
        as_s3(co_await identities_.lookup(permit.identity().access_key_id, token, deadline));
    if (!now) co_return commit_refusal(now.error());
    // A session only has to be valid when its request starts.
    if (now->status != access::Credential::Status::expired_token) {
      if (now->identity == nullptr || now->identity->unique_id != permit.identity().unique_id)
        co_return make_error(ErrorCode::Unauthorized, "the credentials were revoked");
      permit.identity_ = now->identity;
    }
  }
  if (*state != permit.state_ || *bucket != permit.bucket_) {
    permit.state_ = *state;
    permit.bucket_ = *bucket;
    const S3Result<void> outcome = co_await evaluate_with_facts(permit, deadline);
    if (!outcome) co_return commit_refusal(outcome.error());
  }
  permit.set_ownership(record.headers);
  co_return Result<void>{};
}

// Incarnations never repeat, so one that exists before and after a read existed during it.
Task<S3Result<void>> Authorizer::confirm_read(Permit& permit, Instant deadline) {
  if (permit.is_confirmed_) co_return S3Result<void>{};
  PREDA_CO_TRY(const auto bucket,
               co_await find_bucket(permit.bucket().name, Freshness::current, deadline));
  co_return permit.confirm(bucket->incarnation);
}

Task<S3Result<access::BucketAccessPtr>> Authorizer::find_bucket(std::string name,
                                                                Freshness freshness,
                                                                Instant deadline) {
  std::optional<access::BucketAccessPtr> bucket;
  if (freshness == Freshness::cached) bucket = buckets_.get(name);
  if (!bucket) {
    PREDA_CO_TRY(bucket, as_s3(co_await buckets_.load(std::move(name), deadline)));
  }
  if (*bucket == nullptr) co_return S3Code::NoSuchBucket;
  co_return *std::move(bucket);
}

std::string Authorizer::known_owner(const std::string& bucket) const {
  if (last_state_ == nullptr) return {};
  if (!last_state_->is_enabled()) return last_state_->first_account().canonical_id;
  const access::BucketAccessPtr known = buckets_.last_known(bucket);
  if (known == nullptr) return {};
  return Owner::of_account(*last_state_, known->account(*last_state_)).id;
}

}  // namespace predastore::s3
