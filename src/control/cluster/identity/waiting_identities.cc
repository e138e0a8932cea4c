#include "cluster/identity/waiting_identities.h"

#include <optional>
#include <utility>

#include "base/text.h"
#include "meta/settings.h"

namespace predastore::cluster {
namespace {

constexpr std::size_t kSealedMaxBytes = std::size_t{16} * 1024;

struct PendingIdentity {
  std::string serial;
  std::string sealed;

  std::string encode() const { return serial + " " + sealed; }
  static std::optional<PendingIdentity> decode(std::string_view text) {
    const std::size_t space = text.find(' ');
    if (space == std::string_view::npos) return std::nullopt;
    return PendingIdentity{std::string{text.substr(0, space)}, std::string{text.substr(space + 1)}};
  }
};
constexpr meta::Setting<PendingIdentity> kPendingIdentity{meta::settings::kPendingIdentityName};

}  // namespace

Task<Result<void>> WaitingIdentities::put(NodeId node, std::string serial, std::string sealed,
                                          Instant deadline) {
  const bool is_good = from_hex(serial) && !serial.empty() && from_base64(sealed) &&
                       !sealed.empty() && sealed.size() <= kSealedMaxBytes;
  if (!is_good)
    co_return make_error(ErrorCode::InvalidArgument,
                         "\"identity\" must be base64, and \"serial\" must be hexadecimal");
  const PendingIdentity identity{std::move(serial), std::move(sealed)};
  meta::SettingChange change{kPendingIdentity.key(meta::settings::id_of(node)), std::nullopt,
                             identity.encode()};
  co_return co_await meta_.change_setting(std::move(change), deadline);
}

Task<Result<std::string>> WaitingIdentities::find(NodeId node, Instant deadline) {
  PREDA_CO_TRY(const auto stored,
               co_await kPendingIdentity.get(meta_, deadline, meta::settings::id_of(node)));
  co_return stored ? stored->sealed : std::string{};
}

Task<Result<void>> WaitingIdentities::hand_over(NodeId node, Instant deadline) {
  PREDA_CO_TRY(const auto stored,
               co_await kPendingIdentity.get(meta_, deadline, meta::settings::id_of(node)));
  if (!stored) co_return Result<void>{};
  const std::string revoker = "join";
  PREDA_CO_CHECK(co_await meta::settings::kRevokedBy.put(meta_, revoker, deadline, stored->serial));
  meta::SettingChange change{kPendingIdentity.key(meta::settings::id_of(node)), stored->encode(),
                             std::nullopt};
  co_return co_await meta_.change_setting(std::move(change), deadline);
}

Task<Result<std::set<std::string>>> WaitingIdentities::token_serials(Instant deadline) {
  PREDA_CO_TRY(const auto pending, co_await kPendingIdentity.list(meta_, deadline));
  std::set<std::string> serials;
  for (const auto& [id, identity] : pending) serials.insert(identity.serial);
  co_return serials;
}

}  // namespace predastore::cluster
