#include "access/rules/quota.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "access/rules/policies.h"

namespace predastore::access {
namespace {

constexpr std::uint64_t kRecordOverheadBytes = 128;
constexpr std::uint64_t kListEntryBytes = 8;

const std::string& account_of(const Record& record) {
  return record.stored.has_key() ? record.key().account() : record.entity().account();
}

std::uint64_t size_of(const std::string& text) { return kListEntryBytes + text.size(); }
std::uint64_t size_of(const pb::NamedText& text) {
  return size_of(text.name()) + text.text().size();
}
std::uint64_t size_of(const pb::PolicyVersion& version) {
  return size_of(version.document()) + version.minio_document().size();
}

template <class List>
std::uint64_t size_of_all(const List& list) {
  std::uint64_t bytes = 0;
  for (const auto& each : list) bytes += size_of(each);
  return bytes;
}

struct QuotaUse {
  std::int64_t bytes = 0;
  std::int64_t denial_bytes = 0;  // of `bytes`: inline policies that only deny, and key origins

  void add(const Record* record, std::int64_t sign) {
    // The standby's source must not use up the space of local identities.
    if (record == nullptr || record->is_mirrored()) return;
    const Entity& entity = record->entity();
    const pb::AccessKey& key = record->key();
    const std::uint64_t fixed =
        kRecordOverheadBytes + key.id().size() + key.description().size() + key.policy().size() +
        key.minio_policy().size() + key.name().size() + entity.name().size() +
        entity.path().size() + entity.description().size() + entity.trust_policy().size() +
        entity.url().size() + size_of_all(entity.tags()) + size_of_all(entity.attached_policies()) +
        size_of_all(entity.groups()) + size_of_all(entity.trusted_ids()) +
        size_of_all(entity.versions()) + size_of_all(entity.client_ids()) +
        size_of_all(entity.thumbprints()) + entity.sso_group().size() +
        entity.person().subject().size();
    bytes += sign * static_cast<std::int64_t>(fixed);
    // A rotation changes the origin, and may use the reserve.
    const auto origin_bytes = static_cast<std::int64_t>(key.origin().ByteSizeLong());
    bytes += sign * origin_bytes;
    denial_bytes += sign * origin_bytes;
    auto compiled = record->inline_policies.begin();
    for (const pb::NamedText& each : entity.inline_policies()) {
      const bool only_denies =
          std::ranges::all_of((*compiled++)->statements, &policy::Statement::is_deny);
      if (is_session_revocation(each)) continue;
      const std::int64_t size = sign * static_cast<std::int64_t>(size_of(each));
      bytes += size;
      if (only_denies) denial_bytes += size;
    }
  }
};

Result<void> check_growth(const std::string& account, const QuotaUse& growth,
                          const AccessState& state, const AccountQuotas& quotas) {
  const std::string& first = state.first_account().id;
  QuotaUse own;
  QuotaUse tenants;
  for (const Record* record : state.list("")) {
    const std::string& owner = account_of(*record);
    if (owner == account) own.add(record, 1);
    if (account != first && owner != first && !owner.empty()) tenants.add(record, 1);
  }
  const std::uint64_t reserve = growth.bytes <= growth.denial_bytes ? quotas.denial_bytes : 0;
  const std::uint64_t limit = account == first ? quotas.first_account_bytes : quotas.tenant_bytes;
  if (std::cmp_greater(own.bytes, limit + reserve))
    return make_error(ErrorCode::NoSpace,
                      fmt::format("the identities and policies of account {} exceed its limit of "
                                  "{} MiB. Delete unused ones",
                                  account, limit >> 20));
  const bool is_reserved = reserve > 0 ? std::cmp_less_equal(own.denial_bytes, reserve)
                                       : std::cmp_less_equal(own.bytes, quotas.guaranteed_bytes);
  if (is_reserved || std::cmp_less_equal(tenants.bytes, quotas.all_tenants_bytes)) return {};
  return make_error(ErrorCode::NoSpace,
                    fmt::format("the identities and policies of all additional accounts exceed {} "
                                "MiB. Delete unused ones, or contact the cluster's operator",
                                quotas.all_tenants_bytes >> 20));
}

}  // namespace

Result<void> check_quotas(const Transaction& transaction, const AccountQuotas& quotas) {
  std::map<std::string, QuotaUse> growths;
  for (const Transaction::Change& change : transaction.changes()) {
    QuotaUse& growth =
        growths[account_of(change.after != nullptr ? *change.after : *change.before)];
    growth.add(change.before, -1);
    growth.add(change.after, 1);
  }
  for (const auto& [account, growth] : growths) {
    if (account.empty() || growth.bytes <= 0) continue;
    PREDA_CHECK(check_growth(account, growth, transaction.state(), quotas));
  }
  return {};
}

}  // namespace predastore::access
