#include "meta/secret_filter.h"

#include <algorithm>

#include "digest/hash.h"
#include "meta/commands.pb.h"
#include "meta/queries.pb.h"
#include "meta/settings.h"

namespace predastore::meta {
namespace {

constexpr std::string_view kExpectationMark{"\0sha256:", 8};
// A sealed value also contains its public remainder.
constexpr std::size_t kSealedSettingMaxBytes = 2 * kSettingMaxBytes + 1024;

}  // namespace

bool is_secret_setting(std::string_view name) {
  return std::ranges::any_of(settings::kSecretPrefixes,
                             [name](std::string_view prefix) { return name.starts_with(prefix); });
}

bool can_carry_secrets(const pb::Command& command) {
  if (command.has_put_setting()) return is_secret_setting(command.put_setting().name());
  if (command.has_change_setting())
    return is_secret_setting(command.change_setting().name()) ||
           is_secret_setting(command.change_setting().guard().key());
  if (command.has_put_standby_documents()) {
    const pb::PutStandbyDocuments& put = command.put_standby_documents();
    return std::ranges::any_of(put.values(), is_secret_setting, &pb::Pair::key) ||
           std::ranges::any_of(put.expected(), is_secret_setting, &pb::Pair::key);
  }
  return command.has_change_access() || command.has_begin_import();
}

bool can_carry_secrets(const pb::Query& query) {
  if (query.has_setting()) return is_secret_setting(query.setting().name());
  if (!query.has_list_settings()) return query.has_list_access() || query.has_access_changes();
  const std::string_view listed = query.list_settings().prefix();
  return std::ranges::any_of(settings::kSecretPrefixes, [listed](std::string_view prefix) {
    return prefix.starts_with(listed) || listed.starts_with(prefix);
  });
}

bool fits_into_setting(std::string_view value, FeatureLevel level) {
  const bool is_sealed = level >= feature::kSealedSecrets && value.starts_with(kSealedMark);
  return value.size() <= (is_sealed ? kSealedSettingMaxBytes : kSettingMaxBytes);
}

std::string expectation_of(std::string_view stored) {
  return std::string{kExpectationMark} + digest::sha256(stored);
}

bool meets_expectation(std::string_view stored, std::string_view expected, FeatureLevel level) {
  if (stored == expected) return true;
  return level >= feature::kSealedSecrets && expected.starts_with(kExpectationMark) &&
         expected == expectation_of(stored);
}

}  // namespace predastore::meta
