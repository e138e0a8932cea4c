#include "minio_admin/service.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "access/identity/credentials.h"
#include "base/reason.h"
#include "env/call_on.h"

namespace predastore::minio_admin {
namespace {

constexpr Duration kStepTimeout = 15s;
constexpr std::string_view kVersionPrefix = "v3/";

std::pair<unsigned, std::string_view> status_and_code(const Error& error) {
  switch (error.code) {
    case ErrorCode::InvalidArgument:
      return {400, reason_of(error) == Reason::malformed_policy ? "XMinioMalformedIAMPolicy"
                                                                : "XMinioAdminInvalidArgument"};
    case ErrorCode::Unauthorized: return {403, "AccessDenied"};
    case ErrorCode::NotFound: return {404, "NoSuchEntity"};
    case ErrorCode::AlreadyExists: return {409, "EntityAlreadyExists"};
    case ErrorCode::Conflict: return {409, "Conflict"};
    case ErrorCode::NoSpace: return {409, "LimitExceeded"};
    case ErrorCode::Corruption:
    case ErrorCode::Internal: return {500, "InternalError"};
    case ErrorCode::Unsupported: return {501, "NotImplemented"};
    default: return {503, "ServiceUnavailable"};
  }
}

template <class Route>
const Route* find_route(std::span<const Route> routes, const s3::MinioAdminRequest& request) {
  if (!request.route.starts_with(kVersionPrefix)) return nullptr;
  const std::string_view path = std::string_view{request.route}.substr(kVersionPrefix.size());
  const auto found = std::ranges::find_if(routes, [&](const Route& route) {
    return route.method == request.method && route.path == path;
  });
  return found == routes.end() ? nullptr : &*found;
}

const IdentityRoute* find_identity_route(const s3::MinioAdminRequest& request) {
  for (const auto section : {user_routes(), group_routes(), policy_routes(), attachment_routes(),
                             service_account_routes()}) {
    if (const IdentityRoute* route = find_route(section, request)) return route;
  }
  return nullptr;
}

// MinIO's response. Clients of a later version take it as the signal to repeat the request with v3.
s3::MinioAdminResponse unknown_route(const s3::MinioAdminRequest& request) {
  if (request.route.starts_with(kVersionPrefix) &&
      request.route.find("-remote-target") != std::string::npos)
    return {501,
            "Predastore does not support `mc replicate`. Define the destination with `predastore "
            "target create`, and the rules with `aws s3api put-bucket-replication`. `predastore "
            "replication status` shows the progress",
            "NotImplemented"};
  return {
      426,
      fmt::format("Predastore does not implement {} {} of MinIO's admin API. It supports users, "
                  "groups, policies, access keys, bucket quotas, info and setting notification "
                  "targets. For other tasks, see "
                  "`predastore --help`",
                  request.method, s3::encode_uri(request.route, true)),
      "XMinioAdminVersionMismatch"};
}

class RequestRun {
 public:
  RequestRun(const ServiceParts& parts, s3::MinioAdminRequest request)
      : parts_(parts), request_(std::move(request)) {}

  // The key of the response is derived before the commit, so that a full queue changes nothing.
  Task<Result<void>> run(const IdentityRoute& route) {
    PREDA_CO_CHECK(co_await load_state());
    const auto check = [&] { return admit(route); };
    PREDA_CO_CHECK(co_await run_blocking(parts_.env.blocking, check));
    PREDA_CO_CHECK(co_await read_body());
    if (route.encrypts(Encrypted::request)) {
      PREDA_CO_CHECK(co_await decrypt_request());
    }
    const auto trial = [&] { return execute_uncommitted(route); };
    PREDA_CO_CHECK(co_await run_blocking(parts_.env.blocking, trial));
    const bool encrypts = route.encrypts(Encrypted::response);
    if (encrypts && (!key_ || key_->parameters.suite != CipherSuite::argon2id_aes)) {
      PREDA_CO_TRY(const KeyParameters parameters, generate_key_parameters());
      PREDA_CO_CHECK(co_await derive(parameters));
    }
    if (writes()) {
      access::Edit edit = [&](access::Transaction& transaction) -> Result<void> {
        PREDA_CHECK(renew_identity(std::make_shared<access::AccessState>(transaction.state())));
        return route.handler(new_call(&transaction));
      };
      PREDA_CO_CHECK(co_await parts_.identities.change(std::move(edit), deadline()));
    }
    if (!encrypts) co_return Result<void>{};
    const auto encrypt = [this] { return encrypt_body(*key_, response_.body); };
    PREDA_CO_TRY(response_.body, co_await run_blocking(parts_.env.blocking, encrypt));
    co_return Result<void>{};
  }

  Task<Result<void>> run(const ClusterRoute& route) {
    PREDA_CO_CHECK(co_await load_state());
    PREDA_CO_CHECK(co_await run_at_home(route.authorize));
    PREDA_CO_CHECK(co_await read_body());
    if (route.is_request_encrypted) {
      PREDA_CO_CHECK(co_await decrypt_request());
      PREDA_CO_CHECK(co_await load_state());  // the key may have been revoked in the queue
    }
    co_return co_await run_at_home(route.handler);
  }

  s3::MinioAdminResponse finish(std::string_view operation, const Result<void>& result) && {
    response_.operation = operation;
    if (!result || !writes()) response_.change = {};
    if (!result) {
      const auto [status, code] = status_and_code(result.error());
      response_.status = status;
      if (response_.error_code.empty()) response_.error_code = code;
      response_.body = result.error().detail;
    }
    return std::move(response_);
  }

 private:
  bool writes() const { return request_.method != "GET"; }
  Instant deadline() const { return parts_.env.clock.now() + kStepTimeout; }
  std::int64_t now_ms() const { return parts_.env.clock.wall_now().time_since_epoch().count(); }

  Task<Result<void>> run_at_home(decltype(ClusterRoute::handler) handler) {
    const Call call = new_call(nullptr);
    const ClusterCall context{call, parts_.cluster, state_};
    const auto handle = [&] { return handler(context); };
    co_return co_await call_on(parts_.keys.home(), handle);
  }

  Task<Result<void>> load_state() {
    PREDA_CO_TRY(state_, co_await parts_.identities.latest(deadline()));
    const access::Identity& caller = *request_.identity;
    if (caller.session != nullptr && caller.type != access::Identity::Type::role_session &&
        !caller.is_signed_in)
      co_return make_error(
          ErrorCode::Unauthorized,
          "temporary credentials of a user cannot call the admin API. Use an access key or a role");
    co_return renew_identity(state_);
  }

  Task<Result<void>> read_body() {
    PREDA_CO_TRY(request_.body, co_await request_.read_body());
    co_return co_await load_state();
  }

  // The caller's permissions can change while its body arrives, and while it waits in a queue.
  Result<void> renew_identity(const access::AccessStatePtr& state) {
    const access::Credential current = access::resolve_credential(
        state, request_.identity->access_key_id, request_.session_token, now_ms());
    if (current.identity == nullptr || current.identity->secret != request_.identity->secret)
      return make_error(ErrorCode::Unauthorized, "the credentials have expired or were revoked");
    request_.identity = current.identity;
    return {};
  }

  Call new_call(access::Transaction* transaction) {
    response_ = {};
    const access::AccessState& state = transaction == nullptr ? *state_ : transaction->state();
    return {request_, state, now_ms(), response_, transaction};
  }

  Result<void> admit(const IdentityRoute& route) {
    const Call call = new_call(nullptr);
    PREDA_CHECK(call.authorize_any_of(route.actions));
    return route.authorize_target == nullptr ? Result<void>{} : route.authorize_target(call);
  }

  // A denied or invalid change fails here, and does not occupy the node's only writer.
  Result<void> execute_uncommitted(const IdentityRoute& route) {
    if (!writes()) return route.handler(new_call(nullptr));
    access::Transaction trial{state_, parts_.env.clock.wall_now(), parts_.env.random};
    return route.handler(new_call(&trial));
  }

  Task<Result<void>> decrypt_request() {
    PREDA_CO_TRY(const KeyParameters parameters, read_key_parameters(request_.body));
    PREDA_CO_CHECK(co_await derive(parameters));
    PREDA_CO_TRY(request_.body, decrypt_body(*key_, request_.body));
    co_return Result<void>{};
  }

  Task<Result<void>> derive(const KeyParameters& parameters) {
    request_.release_turn();
    const Instant until = deadline();
    const bool is_tenant = request_.identity->account.id != state_->first_account().id;
    const auto work = [&] {
      return parts_.keys.derive(request_.identity, is_tenant, parameters, until);
    };
    PREDA_CO_TRY(key_, co_await call_on(parts_.keys.home(), work));
    co_return Result<void>{};
  }

  const ServiceParts& parts_;
  s3::MinioAdminRequest request_;
  s3::MinioAdminResponse response_;
  access::AccessStatePtr state_;
  std::optional<BodyKey> key_;
};

Task<s3::MinioAdminResponse> serve(ServiceParts parts, s3::MinioAdminRequest request) {
  const IdentityRoute* identity_route = find_identity_route(request);
  const ClusterRoute* cluster_route = find_route(cluster_routes(), request);
  if (cluster_route == nullptr) cluster_route = find_route(config_routes(), request);
  if (identity_route == nullptr && cluster_route == nullptr) co_return unknown_route(request);
  RequestRun current{parts, std::move(request)};
  if (identity_route != nullptr) {
    const Result<void> result = co_await current.run(*identity_route);
    co_return std::move(current).finish(identity_route->operation, result);
  }
  const Result<void> result = co_await current.run(*cluster_route);
  co_return std::move(current).finish(cluster_route->operation, result);
}

}  // namespace

s3::MinioAdminService make_service(ServiceParts parts) {
  return [shared = std::move(parts)](s3::MinioAdminRequest request) {
    return serve(shared, std::move(request));
  };
}

}  // namespace predastore::minio_admin
