#include "admin/api/certificates.h"

#include <algorithm>
#include <cctype>

#include "admin/route.h"
#include "meta/settings.h"

namespace predastore::admin {
namespace {

using meta::settings::kRevokedBy;

Task<Result<api::RevokedCertificates>> list_revoked(const Call& call) {
  PREDA_CO_TRY(const auto revoked, co_await kRevokedBy.list(call.meta, call.deadline()));
  api::RevokedCertificates list;
  for (const auto& [serial, revoked_by] : revoked) list.revoked.push_back({serial, revoked_by});
  co_return list;
}

Task<Result<api::CertificateList>> list_certificates(const Call& call) {
  PREDA_CO_TRY(api::RevokedCertificates revoked, co_await list_revoked(call));
  api::CertificateList list{std::move(revoked)};
  const cluster::SelfReportRequest request{.max_age_ms = 60'000};
  const cluster::ClusterReport report = co_await call.survey.fetch(request);
  for (const cluster::NodeReport& node : report.nodes) {
    api::NodeCertificates& entry = list.nodes.emplace_back();
    entry.node = node.name;
    if (!node.own) continue;
    const cluster::CertificateState& state = node.own->certificates;
    entry.serial = state.serial;
    entry.expires_ms = state.ends_ms;
    if (state.s3_ends_ms != 0) entry.s3_expires_ms = state.s3_ends_ms;
  }
  co_return list;
}

// A file name or a mistyped serial number must not pass as a name, which would revoke nothing.
bool is_revocable_name(std::string_view text) {
  constexpr std::ptrdiff_t kSerialDigitsMin = 28;
  const auto digits =
      std::ranges::count_if(text, [](unsigned char c) { return std::isxdigit(c) != 0; });
  const bool resembles_serial = digits >= kSerialDigitsMin && digits + 2 >= std::ssize(text);
  return crypto::is_holder_name(text) && !resembles_serial && !text.ends_with(".pem");
}

// A name can consist of hexadecimal digits, so each entry applies to serial numbers and names.
Task<Result<api::RevokedCertificates>> revoke_certificate(const Call& call) {
  const std::string& serial = call.parameters[0];
  const bool is_serial =
      serial.size() <= 40 && serial.find_first_not_of("0123456789abcdef") == std::string::npos;
  if (!is_serial && !is_revocable_name(serial))
    co_return make_error(ErrorCode::InvalidArgument,
                         "specify the name of an operator or monitor, or a serial number of at "
                         "most 40 lowercase hexadecimal digits, as shown by `cert show`");
  if (call.caller.holder.serial == serial || call.caller.holder.name == serial)
    co_return make_error(
        ErrorCode::Conflict,
        "cannot revoke the certificate used for this request; use another operator certificate");
  PREDA_CO_CHECK(
      co_await kRevokedBy.put(call.meta, call.caller.holder.to_text(), call.deadline(), serial));
  co_return co_await list_revoked(call);
}

}  // namespace

std::span<const Route> certificate_routes() {
  static constexpr std::array kRoutes{
      route<list_revoked>(api::kListRevoked, Audience::operators,
                          "predastore:ListRevokedCertificates", "List the revoked certificates."),
      route<list_certificates>(api::kListCertificates, Audience::nodes,
                               "predastore:ListRevokedCertificates",
                               "List the certificates that the nodes use, and the revoked ones."),
      route<revoke_certificate>(
          api::kRevoke, Audience::operators, "predastore:RevokeCertificate",
          "Revoke a certificate permanently. All nodes reject it within a "
          "second. Revoking the caller's own certificate returns 409. The name of an operator or "
          "monitor in place of the serial number revokes all its certificates.",
          {.sessions = Sessions::never}),
  };
  return kRoutes;
}

}  // namespace predastore::admin
