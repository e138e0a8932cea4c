#include "console/signing.h"

#include <fmt/format.h>

#include <set>
#include <utility>

#include "access/identity/session_token.h"
#include "env/utc.h"
#include "s3/parsed_request.h"
#include "s3wire/sigv4.h"

namespace predastore::console {
namespace {

// A single label cannot be the virtual host of a bucket. Access logs show it.
constexpr const char* kGatewayHost = "predastore-console";

s3::SigV4Claim claim_for(std::string key_id, SigningScope scope) {
  s3::SigV4Claim claim;
  claim.access_key_id = std::move(key_id);
  claim.timestamp = amz_date(scope.time);
  claim.date = claim.timestamp.substr(0, 8);
  claim.region = scope.region;
  claim.service = scope.service;
  claim.terminator = "aws4_request";
  return claim;
}

std::string signature_for(const s3::SigV4Claim& claim, const http::RequestHead& head,
                          const crypto::Secret& secret, std::string_view payload_hash) {
  return s3::signature_of(
      s3::signing_key(secret.reveal(), claim),
      s3::string_to_sign(claim, s3::canonical_request(claim, head, payload_hash)));
}

}  // namespace

Result<void> sign_request(http::RequestHead& head, const Session& session, SigningScope scope,
                          std::string_view payload_hash) {
  s3::SigV4Claim claim = claim_for(session.identity->access_key_id, scope);
  http::Headers& headers = head.headers;
  headers.set("host", kGatewayHost);
  headers.set("x-amz-date", claim.timestamp);
  headers.set("x-amz-content-sha256", std::string{payload_hash});
  headers.remove("x-amz-security-token");
  if (!session.security_token.empty()) headers.add("x-amz-security-token", session.security_token);
  // With this header present, the parser takes no further headers from the query.
  headers.set("authorization", "");
  const auto parsed = s3::ParsedRequest::parse(head);
  if (!parsed) return make_error(ErrorCode::InvalidArgument, std::string{parsed.error().text()});
  std::set<std::string> names{"host"};
  for (const http::Header& header : headers.entries()) {
    if (http::starts_ignoring_case(header.name, "x-amz-"))
      names.insert(http::to_lower(header.name));
  }
  claim.signed_headers.assign(names.begin(), names.end());
  const std::string signature =
      signature_for(claim, parsed->head(), session.identity->secret, payload_hash);
  headers.set("authorization",
              fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
                          claim.access_key_id, claim.scope(), fmt::join(names, ";"), signature));
  return {};
}

Result<std::string> presign(const PresignedGet& request, const Session& session,
                            SigningScope scope) {
  const access::Identity& identity = *session.identity;
  access::TemporaryCredentials signer{identity.access_key_id, identity.secret, {}};
  if (identity.session != nullptr) {
    PREDA_TRY(signer, access::issue_token(*session.state, *identity.session));
  }
  s3::SigV4Claim claim = claim_for(signer.key_id, scope);
  claim.is_presigned = true;
  claim.signed_headers = {"host"};
  // Browsers would remove dot segments from the path, unless the slashes are escaped.
  const std::string segments = "/" + request.key + "/";
  const bool keeps_slashes =
      segments.find("/./") == std::string::npos && segments.find("/../") == std::string::npos;
  http::RequestHead head;
  head.headers.add("host", request.endpoint.authority);
  head.target = fmt::format(
      "/{}/{}?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential={}&X-Amz-Date={}&X-Amz-Expires={}"
      "&X-Amz-SignedHeaders=host",
      s3::encode_uri(request.bucket, false), s3::encode_uri(request.key, keeps_slashes),
      s3::encode_uri(signer.key_id + "/" + claim.scope(), false), claim.timestamp,
      request.lifetime.count());
  if (!signer.token.empty())
    head.target += "&X-Amz-Security-Token=" + s3::encode_uri(signer.token, false);
  if (!request.version_id.empty())
    head.target += "&versionId=" + s3::encode_uri(request.version_id, false);
  return fmt::format("{}{}&X-Amz-Signature={}", request.endpoint.to_string(), head.target,
                     signature_for(claim, head, signer.secret, "UNSIGNED-PAYLOAD"));
}

}  // namespace predastore::console
