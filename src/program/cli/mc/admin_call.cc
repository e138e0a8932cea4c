#include "cli/mc/admin_call.h"

#include "minio_admin/encrypted_body.h"

namespace predastore::cli::mc {

Result<json::object> call_admin(Session& session, AdminCall call) {
  PREDA_TRY(const Remote server, session.remote(session.arguments[0], Api::admin));
  const crypto::Secret password{server.client->options().credentials.secret_access_key};
  if (call.subject != nullptr) call.query[call.subject] = session.arguments[1];
  if (call.is_secret) {
    PREDA_TRY(const auto parameters, minio_admin::generate_key_parameters());
    PREDA_TRY(const auto key, minio_admin::derive_key(password, parameters));
    PREDA_TRY(call.body, minio_admin::encrypt_body(key, call.body));
  }
  const s3client::Request request{call.method,
                                  "/minio/admin/v3/" + call.route,
                                  call.query,
                                  {},
                                  Buffer::take(std::move(call.body))};
  PREDA_TRY(const auto response,
            session.send(*server.client, request, "XMinioAdminPolicyChangeAlreadyApplied"));
  const std::string_view body = response.body.text();
  if (auto plain = parse_object(body.empty() ? "{}" : body, {})) return plain;
  if (auto list = parse_object(fmt::format(R"({{"items":{}}})", body), {})) return list;
  PREDA_TRY(const auto parameters, minio_admin::read_key_parameters(body));
  PREDA_TRY(const auto key, minio_admin::derive_key(password, parameters));
  PREDA_TRY(const std::string text, minio_admin::decrypt_body(key, body));
  return parse_object(text, "the response");
}

}  // namespace predastore::cli::mc
