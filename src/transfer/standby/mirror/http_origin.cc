#include <utility>

#include "access/policy/admin_actions.h"
#include "copy/source/requester.h"
#include "standby/mirror/origin.h"
#include "standby/records.h"

namespace predastore::standby {
namespace {

namespace s3source = copy::s3source;

constexpr std::size_t kOriginResponseMaxBytes = std::size_t{16} << 20;

bool names_standby_key(const s3source::Response& response) {
  return response.body.text().find(access::policy::kStandbyAction) != std::string_view::npos;
}

bool is_bucket_list(const s3source::Response& response) {
  return response.is_success() && response.body.text().substr(0, 1024).find(
                                      "<ListAllMyBucketsResult") != std::string_view::npos;
}

// Predastore below feature level 17 rejects the request, or takes it for ListBuckets.
bool predates_standbys(const s3source::Response& response) {
  return is_bucket_list(response) || s3source::is_unimplemented(response) ||
         (response.status == 403 &&
          response.body.text().find("s3:ListAllMyBuckets") != std::string_view::npos);
}

// Other services take the request for ListBuckets, which the key need not be allowed, or reject the
// parameter. Any other failure says nothing about the kind of source.
bool is_foreign_response(const s3source::Response& response) {
  if (response.is_success()) return is_bucket_list(response);
  const std::string& code = response.error.code;
  return s3source::is_unimplemented(response) || code == "MethodNotAllowed" ||
         code == "InvalidArgument" || code == "InvalidRequest" ||
         (code == "AccessDenied" && !names_standby_key(response));
}

class HttpOrigin final : public OriginTransport {
 public:
  HttpOrigin(std::unique_ptr<s3source::Requester> requester, bool uses_tls)
      : requester_(std::move(requester)), uses_tls_(uses_tls) {}

  Task<Result<std::string>> send(std::map<std::string, std::string> query) override {
    const std::string part = query[s3::origin::kSelector];
    if (part == "identities" && !uses_tls_)
      co_return make_error(ErrorCode::Unauthorized,
                           "identities are copied only over TLS. Use an https:// URL, or "
                           "--no-identities");
    s3source::Request request;
    request.query = std::move(query);
    std::erase_if(request.query, [](const auto& parameter) { return parameter.second.empty(); });
    request.permission = access::policy::kStandbyAction;
    request.body_max_bytes = kOriginResponseMaxBytes;
    PREDA_CO_TRY(const s3source::Response response, co_await requester_->send(request));
    const bool is_predastore =
        s3source::server_kind_of(response) == s3source::ServerKind::predastore;
    if (part == "overview" && is_predastore && predates_standbys(response))
      co_return make_error(ErrorCode::Conflict, kSourceLevelError);
    if (part == "overview" && !is_predastore && is_foreign_response(response))
      co_return make_error(ErrorCode::Unsupported, "the source has no change feed for a standby");
    if (response.status == 403 && names_standby_key(response))
      co_return make_error(ErrorCode::Unauthorized,
                           "the source denies predastore:ReadForStandby to this key. Use a key "
                           "from `predastore key create --standby` at the source");
    if (!response.is_success()) co_return requester_->failure(request, response);
    if (response.is_oversized || !response.body.text().starts_with('{'))
      co_return requester_->failure(
          request, s3source::unexpected_response(response, "the response has an unknown format"));
    co_return std::string{response.body.text()};
  }

  void stop() override { requester_->stop(); }

 private:
  std::unique_ptr<s3source::Requester> requester_;
  bool uses_tls_;
};

}  // namespace

Result<std::unique_ptr<Origin>> make_origin(Environment env, copy::SourceSpec spec,
                                            copy::SourceOptions options) {
  PREDA_TRY(const auto endpoint, outbound::parse_endpoint(spec.endpoint));
  PREDA_TRY(auto requester, s3source::Requester::create(env, std::move(spec), options));
  return std::make_unique<Origin>(
      env.clock, std::make_unique<HttpOrigin>(std::move(requester), endpoint.is_https));
}

}  // namespace predastore::standby
