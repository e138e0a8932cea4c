#include "kms/vault_options.h"

namespace predastore::kms {
namespace {

constexpr std::size_t kVaultNameMaxBytes = 128;

}  // namespace

Result<outbound::Url> parse_vault_address(std::string_view address) {
  Result<outbound::Url> url = outbound::parse_endpoint(address);
  if (!url) return make_error(ErrorCode::InvalidArgument, "must be https://HOST[:PORT]");
  if (!url->is_https && !url->is_loopback)
    return make_error(ErrorCode::InvalidArgument,
                      "must use https://, because HTTP would expose the token and the keys. HTTP "
                      "is allowed for localhost only");
  return url;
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
