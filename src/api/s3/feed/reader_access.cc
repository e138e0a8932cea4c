#include "s3/feed/reader_access.h"

#include <utility>

#include "base/parse.h"
#include "meta/feed.h"
#include "meta/feed.pb.h"

namespace predastore::s3 {
namespace {

constexpr std::string_view kListObjectsAction = "s3:ListBucket";
constexpr std::string_view kListVersionsAction = "s3:ListBucketVersions";
// The time by which `mc mirror --active-active` recognizes its copies. Without it, they circulate.
constexpr std::string_view kMirrorMark = "mm-source-mtime";

bool has_encryption(const meta::pb::Change& change, EncryptionMode mode) {
  return static_cast<EncryptionMode>(change.details().encryption_mode()) == mode;
}

}  // namespace

S3Result<void> check_feed_request(Call& call) {
  PREDA_CHECK(call.permit.require({kListObjectsAction, call.permit.bucket()}));
  // Version 2 does not sign the query of a feed, so the URL of a listing would be valid for it.
  const Signer& signer = call.request.signer();
  if (signer.place == Signer::Place::query && !signer.v4_time)
    return S3Error{S3Code::InvalidRequest,
                   "A presigned URL for a change feed requires Signature Version 4."};
  return {};
}

ReaderAccess::ReaderAccess(Call& call)
    : call_(call),
      prefix_(call.query.get("prefix")),
      signer_(call.request.signer()),
      request_{call.operation, call.targets, call.query, call.exchange, *this, {}} {}

Task<S3Result<void>> ReaderAccess::renew(Freshness freshness, Instant deadline) {
  objects_ = versions_ = Visibility::none;
  request_.received = call_.services.env.clock.wall_now();
  PREDA_CO_CHECK(co_await renew_credential(deadline));
  PREDA_CO_TRY(Permit permit, co_await call_.authorizer.decide(request_, freshness, deadline));
  PREDA_CO_CHECK(permit.require({kListObjectsAction, permit.bucket()}));
  if (permit.bucket().incarnation != call_.permit.bucket().incarnation)
    co_return S3Code::ChangesExpired;
  permit_.emplace(std::move(permit));
  objects_ = visibility_for(kListObjectsAction);
  versions_ = visibility_for(kListVersionsAction);
  co_return S3Result<void>{};
}

Task<S3Result<void>> ReaderAccess::renew_credential(Instant deadline) {
  access::AccessCache& identities = call_.authorizer.identities();
  if (signer_.is_anonymous()) {
    PREDA_CO_TRY(signer_.credential.state, as_s3(co_await identities.state(deadline)));
    co_return S3Result<void>{};
  }
  if (signer_.place == Signer::Place::query && signer_.v4_time) {
    const auto lifetime_s = parse_integer<std::uint32_t>(call_.query.get("X-Amz-Expires"));
    if (request_.received > *signer_.v4_time + std::chrono::seconds{lifetime_s.value_or(0)})
      co_return S3Error{S3Code::AccessDenied, "Request has expired"};
  }
  const access::Identity& signed_by = call_.permit.identity();
  const std::string token{headers().get(kSecurityTokenHeader)};
  PREDA_CO_TRY(access::Credential current,
               as_s3(co_await identities.lookup(signed_by.access_key_id, token, deadline)));
  if (current.status == access::Credential::Status::expired_token) co_return S3Code::ExpiredToken;
  if (current.identity == nullptr || !(current.identity->secret == signed_by.secret))
    co_return S3Error{S3Code::AccessDenied, "The credentials were revoked during the request."};
  signer_.credential = std::move(current);
  co_return S3Result<void>{};
}

// A listing of the prefix shows every key below it. The feed also hides a key that is denied as a
// prefix, unless the policy allows only exact prefixes: then every key would be hidden.
ReaderAccess::Visibility ReaderAccess::visibility_for(std::string_view action) {
  if (!permit_->require({action, permit_->bucket()})) return Visibility::none;
  const std::string arbitrary_key = prefix_ + '\x01';
  return is_visible(action, Visibility::by_key, arbitrary_key) ? Visibility::by_key
                                                               : Visibility::all;
}

bool ReaderAccess::is_visible(std::string_view action, Visibility visibility,
                              std::string_view key) {
  if (visibility != Visibility::by_key) return visibility == Visibility::all;
  return permit_->require({action, permit_->bucket()}, {.prefix = key}).has_value();
}

bool ReaderAccess::redact(meta::pb::Change& change) {
  if (static_cast<meta::ChangeKind>(change.kind()) == meta::ChangeKind::test ||
      !change.key().starts_with(prefix_) || !is_visible(kListObjectsAction, objects_, change.key()))
    return false;
  redact_metadata(change);
  if (!change.version_id().empty() && !is_visible(kListVersionsAction, versions_, change.key())) {
    if (change.is_history_only()) return false;
    change.clear_version_id();
  }
  change.clear_matches();
  return true;
}

// By the tags, owner and ACL that the version had at the change.
bool ReaderAccess::may_read(const meta::pb::Change& change) {
  if (!change.has_details()) return false;
  // As for HeadObject, no policy makes such an object public.
  if (has_encryption(change, EncryptionMode::sse_kms) && signer_.is_anonymous()) return false;
  ObjectRecord record;
  for (const meta::pb::Pair& header : change.details().headers())
    record.headers.emplace(header.key(), header.value());
  const std::string version = change.is_history_only() ? change.version_id() : std::string{};
  return permit_->may_read_listed("s3:GetObject", change.key(), record, version);
}

void ReaderAccess::redact_metadata(meta::pb::Change& change) {
  const bool is_readable = is_listener() && may_read(change);
  const std::string user_agent = change.cause().user_agent();
  change.clear_cause();
  if (is_readable) change.mutable_cause()->set_user_agent(user_agent);
  if (is_readable && !has_encryption(change, EncryptionMode::sse_c)) return;
  change.clear_details();
  change.clear_content_type();
  for (const meta::pb::Pair& entry : std::exchange(*change.mutable_user_metadata(), {})) {
    if (!is_readable || entry.key() != kMirrorMark) continue;
    // Reading the value needs the customer's key, and mc only checks that there is one.
    meta::pb::Pair& mark = *change.add_user_metadata();
    mark.set_key(entry.key());
    mark.set_value("1970-01-01T00:00:00Z");
  }
}

}  // namespace predastore::s3
