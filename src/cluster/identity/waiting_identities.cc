#include "admin/waiting_identities.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"
#include "meta/administration.h"

namespace predastore::admin {
namespace {

constexpr std::size_t kSealedMaxBytes = std::size_t{16} * 1024;
constexpr const char* kIdentityPrefix = "node.identity.";
constexpr std::uint32_t kIdentitiesPerPage = 50;

std::string setting_of(NodeId node) {
  return fmt::format("{}{:016x}", kIdentityPrefix, node.value());
}

}  // namespace

Task<Result<void>> WaitingIdentities::put(NodeId node, std::string serial, std::string sealed,
                                          Instant deadline) {
  const bool is_good = from_hex(serial) && !serial.empty() && from_base64(sealed) &&
                       !sealed.empty() && sealed.size() <= kSealedMaxBytes;
  if (!is_good)
    co_return make_error(ErrorCode::InvalidArgument,
                         "\"identity\" is to be base64, and \"serial\" hexadecimal digits");
  meta::SettingChange change{setting_of(node), std::nullopt, serial + " " + sealed};
  co_return co_await meta_.change_setting(std::move(change), deadline);
}

Task<Result<std::string>> WaitingIdentities::find(NodeId node, Instant deadline) {
  PREDA_CO_TRY(const auto stored, co_await meta_.get_setting(setting_of(node), deadline));
  if (!stored) co_return std::string{};
  co_return stored->substr(std::min(stored->find(' ') + 1, stored->size()));
}

Task<Result<void>> WaitingIdentities::hand_over(NodeId node, Instant deadline) {
  PREDA_CO_TRY(const auto stored, co_await meta_.get_setting(setting_of(node), deadline));
  if (!stored) co_return Result<void>{};
  std::string revoked = meta::kRevoked + stored->substr(0, stored->find(' '));
  PREDA_CO_CHECK(co_await meta_.put_setting(std::move(revoked), "join", deadline));
  meta::SettingChange change{setting_of(node), stored, std::nullopt};
  co_return co_await meta_.change_setting(std::move(change), deadline);
}

Task<Result<std::set<std::string>>> WaitingIdentities::token_serials(Instant deadline) {
  std::set<std::string> serials;
  std::string after;
  for (;;) {
    PREDA_CO_TRY(
        const meta::SettingPage page,
        co_await meta_.list_settings(kIdentityPrefix, after, kIdentitiesPerPage, deadline));
    for (const auto& [name, value] : page.settings)
      serials.insert(value.substr(0, value.find(' ')));
    if (!page.is_truncated || page.settings.empty()) co_return serials;
    after = page.settings.back().first;
  }
}

}  // namespace predastore::admin
