#include "copy/source/diagnosis.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/text.h"
#include "s3wire/damaged_data.h"

namespace predastore::copy::s3source {
namespace {

constexpr std::string_view kNotS3Remedy =
    "The endpoint is not an S3 service. Check the URL and the port";
constexpr std::string_view kConsoleRemedy =
    "The URL is that of MinIO's console. Use the port of the S3 API (9000 by default)";
constexpr std::string_view kTokenRemedy =
    "The session token is invalid or has expired. Repeat the command with new credentials";

struct KnownFailure {
  std::string_view s3_code;
  ErrorCode code;
  std::string_view remedy;
};
constexpr auto kKnownFailures = std::to_array<KnownFailure>({
    {"InvalidAccessKeyId", ErrorCode::Unauthorized,
     "The source does not know the access key. Check its id, and that it is not disabled"},
    {"SignatureDoesNotMatch", ErrorCode::Unauthorized,
     "Check the secret key, and that no proxy changes the path or the Host header"},
    {"RequestTimeTooSkewed", ErrorCode::Unauthorized,
     "Synchronize the clocks of the source and of this cluster, for example with NTP"},
    {"ExpiredToken", ErrorCode::Unauthorized, kTokenRemedy},
    {"InvalidToken", ErrorCode::Unauthorized, kTokenRemedy},
    {"InvalidTokenId", ErrorCode::Unauthorized, kTokenRemedy},
    {"NoSuchBucket", ErrorCode::NotFound, "Check the name of the source bucket"},
    {"InvalidBucketName", ErrorCode::NotFound, "Check the name of the source bucket"},
    {"InvalidObjectState", ErrorCode::Unsupported,
     "the version is archived. Restore it at the source"},
});

bool has_text(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

bool is_minio_console(const Response& response) {
  return response.headers.get("server") == "MinIO Console" ||
         has_text(response.error.message, "must be made to API port");
}

bool needs_customer_key(const Response& response) {
  return response.status == 400 &&
         has_text(response.error.message, "stored using a form of Server Side Encryption");
}

std::string redirect_remedy(const Response& response) {
  const std::string region = reported_region(response);
  if (region.empty())
    return fmt::format("Redirects are not followed. Use the URL of the S3 API itself ({})",
                       s3client::printable(response.headers.get("location")));
  return fmt::format(
      "The bucket is in region {0}. Use that region's endpoint (on AWS, "
      "https://s3.{0}.amazonaws.com) and --region {0}",
      region);
}

Error remedy_for(const Request& request, const Response& response) {
  const auto unavailable = [](std::string_view remedy) {
    return make_error(ErrorCode::Unavailable, std::string{remedy});
  };
  const unsigned status = response.status;
  for (const KnownFailure& known : kKnownFailures) {
    if (known.s3_code == response.error.code)
      return make_error(known.code, std::string{known.remedy});
  }
  if (is_absent(response) || is_delete_marker(response) || status == 412)
    return make_error(ErrorCode::Conflict, "The version was deleted or replaced at the source");
  if (needs_customer_key(response)) {
    return make_error(
        ErrorCode::Unsupported,
        "the version is encrypted with SSE-C. Copy it with a client that has its key");
  }
  if (status == 500 && response.error.message == s3::kDamagedDataMessage)
    return make_error(ErrorCode::Corruption, "Check `predastore heal status` at the source");
  if (is_minio_console(response)) return unavailable(kConsoleRemedy);
  if (const std::string region = demanded_region(response); !region.empty()) {
    return make_error(ErrorCode::Unauthorized,
                      fmt::format("The source is in region {0}. Use --region {0}", region));
  }
  if (status / 100 == 3) return unavailable(redirect_remedy(response));
  if (demands_tls(response)) return unavailable("The source expects TLS. Use https:// in the URL");
  if (!response.proxy_hint.empty() && (status == 401 || status == 407))
    return unavailable("Check the user and the password in the URL of the proxy");
  if (status == 401 || status == 403) {
    if (request.permission.empty() || !is_from_s3(response))
      return make_error(ErrorCode::Unauthorized, "Check the URL and the access key's permissions");
    return make_error(ErrorCode::Unauthorized,
                      fmt::format("Grant {} to the access key at the source", request.permission));
  }
  if (is_throttled(response)) {
    return unavailable(
        "The source is throttling requests or is not ready. Check its health, or lower the "
        "load with `predastore import set` or `predastore standby set`");
  }
  if (!is_retryable(response) && !is_from_s3(response)) return unavailable(kNotS3Remedy);
  return unavailable("Check the source's log");
}

}  // namespace

ServerKind server_kind_of(const Response& response) {
  const std::string_view server = response.headers.get("server");
  if (server == "Predastore") return ServerKind::predastore;
  if (server == "MinIO" || server.starts_with("MinIO/")) return ServerKind::minio;
  if (server.starts_with("SeaweedFS")) return ServerKind::seaweedfs;
  // A reverse proxy replaces the Server header. MinIO's host id is a SHA-256 in hexadecimal.
  const std::string_view host_id = response.headers.get("x-amz-id-2");
  const std::string_view request_id = response.headers.get("x-amz-request-id");
  if (host_id.size() == 64 && from_hex(host_id).has_value() && request_id.size() == 16)
    return ServerKind::minio;
  const bool has_seaweedfs_ids =
      host_id.empty() && request_id.size() == 24 && response.headers.find("vary") != nullptr &&
      request_id.find_first_not_of("0123456789ABCDEF") == std::string_view::npos;
  return has_seaweedfs_ids ? ServerKind::seaweedfs : ServerKind::unknown;
}

bool is_absent(const Response& response) {
  return response.status == 404 &&
         (response.error.code == "NoSuchKey" || response.error.code == "NoSuchVersion");
}

bool is_delete_marker(const Response& response) {
  return (response.status == 404 || response.status == 405) &&
         response.headers.get("x-amz-delete-marker") == "true";
}

bool is_unimplemented(const Response& response) {
  return response.error.code.ends_with("NotImplemented") ||
         (response.status == 501 && is_from_s3(response));
}

bool demands_tls(const Response& response) {
  if (response.status != 400) return false;
  if (!is_from_s3(response)) return has_text(response.body.text(), "HTTPS");
  return response.error.code == "BadRequest" && has_text(response.error.message, "HTTPS");
}

bool is_unreadable(const Response& response) {
  return response.error.code == "InvalidObjectState" || needs_customer_key(response);
}

Error error_of_response(const Request& request, const Response& response) {
  Error remedy = remedy_for(request, response);
  if (remedy.code == ErrorCode::Unsupported) return remedy;
  std::string text = status_text(response);
  if (text.ends_with('.')) text.pop_back();
  return make_error(remedy.code, text + ". " + remedy.detail);
}

Error unexpected_response(const Response& response, const std::string& problem) {
  std::string_view remedy = "Check the source, and any proxy in front of it";
  if (!is_from_s3(response)) remedy = kNotS3Remedy;
  if (is_minio_console(response)) remedy = kConsoleRemedy;
  return make_error(
      ErrorCode::Unavailable,
      fmt::format("{}{}. {}", response.is_oversized ? "the response is too large" : problem,
                  response.proxy_hint, remedy));
}

Error diagnose_network_error(const Error& cause, bool uses_tls, bool was_reached) {
  if (cause.code == ErrorCode::Unauthorized) {
    return make_error(cause.code, cause.detail +
                                      ". Check that the source's certificate is valid for the host "
                                      "in the URL, and pass its CA with --source-ca");
  }
  std::string remedy = uses_tls ? "If the source does not use TLS, use http:// in the URL"
                                : "If the source uses TLS, use https:// in the URL";
  if (cause.code == ErrorCode::Unsupported && !uses_tls)
    remedy = fmt::format("{}. {}", kNotS3Remedy, remedy);
  if (was_reached || cause.code == ErrorCode::Unavailable)
    remedy = "Check that every node can reach the source";
  return make_error(ErrorCode::Unavailable, fmt::format("{}. {}", cause.detail, remedy));
}

}  // namespace predastore::copy::s3source
