#include "console/signing.h"

#include <fmt/format.h>

#include <set>
#include <utility>

#include "access/identity/session_token.h"
#include "s3/parsed_request.h"
#include "s3wire/sigv4.h"

namespace predastore::console {
namespace {

// A single label cannot be the virtual host of a bucket. Access logs show it.
constexpr const char* kGatewayHost = "predastore-console";

}  // namespace

Result<void> sign_request(http::RequestHead& head, const Session& session, SigningScope scope,
                          std::string_view payload_hash) {
  s3::SigV4Claim claim =
      s3::client_claim(session.identity->access_key_id, scope.region, scope.service, scope.time);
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
  headers.set("authorization", s3::sign_claim(claim, parsed->head(),
                                              session.identity->secret.reveal(), payload_hash));
  return {};
}

Result<std::string> presign(const PresignedGet& request, const Session& session,
                            SigningScope scope) {
  const access::Identity& identity = *session.identity;
  access::TemporaryCredentials signer{identity.access_key_id, identity.secret, {}};
  if (identity.session != nullptr) {
    meta::pb::SessionToken token = *identity.session;
    if (identity.is_signed_in)
      token.set_expires_ms((scope.time.time_since_epoch() + request.lifetime) / 1ms);
    PREDA_TRY(signer, access::issue_token(*session.state, token));
  }
  s3::SigV4Claim claim = s3::client_claim(signer.key_id, scope.region, scope.service, scope.time);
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
                     s3::sign_claim(claim, head, signer.secret.reveal(), "UNSIGNED-PAYLOAD"));
}

}  // namespace predastore::console
