#include "kms/vault_options.h"

#include <algorithm>

namespace predastore::kms {
namespace {

constexpr std::size_t kVaultNameMaxBytes = 128;

bool is_loopback_host(std::string_view host) {
  return host == "localhost" || host == "::1" ||
         (host.starts_with("127.") && host.find_first_not_of("0123456789.") == host.npos);
}

}  // namespace

Result<VaultEndpoint> parse_vault_address(std::string_view address) {
  const Error invalid = make_error(ErrorCode::InvalidArgument, "must be https://HOST[:PORT]");
  const bool uses_tls = address.starts_with("https://");
  if (!uses_tls && !address.starts_with("http://")) return invalid;
  address.remove_prefix(address.find("//") + 2);
  if (address.ends_with('/')) address.remove_suffix(1);
  if (address.find_first_of("/?#@") != address.npos ||
      std::ranges::any_of(address, [](unsigned char c) { return c <= ' '; }))
    return invalid;
  const auto server = parse_host_port(address, uses_tls ? 443 : 80);
  if (!server) return invalid;
  if (!uses_tls && !is_loopback_host(server->host))
    return make_error(ErrorCode::InvalidArgument,
                      "must use https://, because HTTP would expose the token and the keys. HTTP "
                      "is allowed for localhost only");
  return VaultEndpoint{*server, uses_tls};
}

bool is_vault_name(std::string_view text) {
  constexpr std::string_view kAllowed =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-.";
  return !text.empty() && text.size() <= kVaultNameMaxBytes && text.front() != '.' &&
         text.find_first_not_of(kAllowed) == text.npos;
}

bool is_vault_path(std::string_view text) {
  if (text.size() > kVaultNameMaxBytes) return false;
  for (std::size_t slash = text.find('/'); slash != text.npos; slash = text.find('/')) {
    if (!is_vault_name(text.substr(0, slash))) return false;
    text.remove_prefix(slash + 1);
  }
  return is_vault_name(text);
}

}  // namespace predastore::kms
