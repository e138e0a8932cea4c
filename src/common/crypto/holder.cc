#include "crypto/holder.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/x509v3.h>

#include <array>
#include <ctime>
#include <optional>

#include "base/text.h"
#include "crypto/certificates.h"
#include "crypto/x509.h"

namespace predastore::crypto {
namespace {

constexpr std::string_view kOperatorPrefix = "predastore:operator:";
constexpr std::string_view kMonitorPrefix = "predastore:monitor:";
constexpr std::size_t kNameMaxBytes = 64;

void free_all_names(GENERAL_NAMES* names) { GENERAL_NAMES_free(names); }
using NamesPtr = std::unique_ptr<GENERAL_NAMES, Deleter<free_all_names>>;

struct Named {
  Role role;
  NodeId node;
  std::string name;
};

std::optional<Named> named_by(std::string_view uri) {
  if (const auto node = node_of_uri(uri)) return Named{Role::node, *node, {}};
  for (const auto& [prefix, role] :
       {std::pair{kOperatorPrefix, Role::operating}, {kMonitorPrefix, Role::monitoring}}) {
    if (!uri.starts_with(prefix)) continue;
    const std::string_view name = uri.substr(prefix.size());
    if (is_holder_name(name)) return Named{role, {}, std::string{name}};
  }
  return std::nullopt;
}

// The one name in the certificate. None when it has several: this cluster makes no such
// certificate.
std::optional<Named> only_name_of(X509* certificate) {
  NamesPtr names{static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr))};
  std::optional<Named> found;
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_URI) continue;
    const ASN1_IA5STRING* uri = name->d.uniformResourceIdentifier;
    const auto* text = reinterpret_cast<const char*>(ASN1_STRING_get0_data(uri));
    auto named = named_by({text, static_cast<std::size_t>(ASN1_STRING_length(uri))});
    if (!named) continue;
    if (found) return std::nullopt;
    found = std::move(named);
  }
  return found;
}

std::string serial_of(X509* certificate) {
  const ASN1_INTEGER* serial = X509_get0_serialNumber(certificate);
  const ByteSpan bytes{reinterpret_cast<const std::byte*>(ASN1_STRING_get0_data(serial)),
                       static_cast<std::size_t>(ASN1_STRING_length(serial))};
  return to_hex(bytes);
}

std::int64_t end_of(X509* certificate) {
  std::tm parts{};
  if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &parts) != 1) return 0;
  return static_cast<std::int64_t>(::timegm(&parts)) * 1000;
}

}  // namespace

Holder describe(X509* certificate) {
  Holder holder;
  if (auto named = only_name_of(certificate)) {
    holder.role = named->role;
    holder.node = named->node;
    holder.name = std::move(named->name);
  }
  holder.serial = serial_of(certificate);
  holder.ends_ms = end_of(certificate);
  holder.is_self_renewed =
      find_extension(certificate, PrivateExtension::original_certificate).has_value();
  return holder;
}

std::string Holder::to_text() const {
  switch (role) {
    case Role::node: return fmt::format("node {:016x}", node.value());
    case Role::operating: return "operator " + name;
    case Role::monitoring: return "monitor " + name;
    case Role::none: break;
  }
  return "certificate " + serial;
}

Result<Holder> holder_of(std::string_view cert_pem) {
  PREDA_TRY(const CertPtr certificate, read_certificate(cert_pem));
  return describe(certificate.get());
}

Result<Holder> holder_of_der(ByteSpan certificate) {
  PREDA_TRY(const CertPtr read, read_der_certificate(certificate));
  return describe(read.get());
}

Result<ServerNames> server_names_of(std::string_view cert_pem, const std::string& host) {
  PREDA_TRY(const CertPtr certificate, read_certificate(cert_pem));
  const NamesPtr names{static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate.get(), NID_subject_alt_name, nullptr, nullptr))};
  ServerNames found;
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_DNS && name->type != GEN_IPADD) continue;
    const ASN1_STRING* value = name->type == GEN_DNS ? name->d.dNSName : name->d.iPAddress;
    const auto* bytes = reinterpret_cast<const char*>(ASN1_STRING_get0_data(value));
    const auto size = static_cast<std::size_t>(ASN1_STRING_length(value));
    std::array<char, INET6_ADDRSTRLEN> address{};
    if (name->type == GEN_DNS) {
      found.names.emplace_back(bytes, size);
    } else if (size == sizeof(in_addr) || size == sizeof(in6_addr)) {
      ::inet_ntop(size == sizeof(in_addr) ? AF_INET : AF_INET6, bytes, address.data(),
                  INET6_ADDRSTRLEN);
      found.names.emplace_back(address.data());
    }
  }
  found.covers_host = X509_check_ip_asc(certificate.get(), host.c_str(), 0) == 1 ||
                      X509_check_host(certificate.get(), host.c_str(), host.size(),
                                      X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr) == 1;
  return found;
}

bool is_holder_name(std::string_view name) {
  return !name.empty() && name.size() <= kNameMaxBytes &&
         name.find_first_not_of(
             "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._@-") ==
             std::string_view::npos;
}

std::string holder_uri(Role role, std::string_view name) {
  PREDA_ASSERT(role == Role::operating || role == Role::monitoring);
  return fmt::format("{}{}", role == Role::operating ? kOperatorPrefix : kMonitorPrefix, name);
}

}  // namespace predastore::crypto
