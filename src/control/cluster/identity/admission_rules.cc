#include "cluster/identity/admission_rules.h"

#include <filesystem>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/identity/waiting_identities.h"
#include "crypto/certificates.h"
#include "meta/administration.h"
#include "meta/settings.h"

namespace predastore::cluster {
namespace {

constexpr Duration kRenewalRulesInterval = 10s;
constexpr Duration kTimeout = 5s;
constexpr std::uint32_t kPage = 1000;

}  // namespace

Task<Result<void>> AdmissionRules::run_once() {
  Result<void> refreshed = co_await refresh_rules();
  const bool was_founded = is_founded_;
  if (!is_stopping() && env_.clock.now() >= renewal_rules_due_) co_await refresh_renewal_rules();
  if (is_founded_ && !was_founded) wake();
  co_return refreshed;
}

// Reads both settings with one query. The previous rules stay in force if it fails.
Task<Result<void>> AdmissionRules::refresh_rules() {
  Admission::Rules rules;
  // The setting is absent in clusters of release 0.1.0, which nodes administer, but also until a
  // new cluster has been founded.
  rules.is_by_operators = !is_founded_;
  std::string after;
  for (;;) {
    const auto page = co_await meta_.list_settings(meta::kAllOfAdministration, after, kPage,
                                                   env_.clock.now() + kTimeout);
    if (!page) co_return page.error();
    for (const auto& [name, value] : page->settings) {
      if (name == meta::settings::kAdministeredBy.name)
        rules.is_by_operators = value == meta::kByOperators;
      if (name.starts_with(meta::settings::kRevokedBy.name))
        rules.revoked.insert(name.substr(meta::settings::kRevokedBy.name.size()));
    }
    if (!page->is_truncated || page->settings.empty()) break;
    after = page->settings.back().first;
  }
  admission_.set_rules(std::move(rules));
  co_return Result<void>{};
}

Task<void> AdmissionRules::refresh_renewal_rules() {
  const Instant deadline = env_.clock.now() + kTimeout;
  const auto topology = co_await meta_.topology(deadline);
  if (!topology || topology->nodes.empty() || is_stopping()) co_return;
  is_founded_ = true;
  WaitingIdentities waiting{meta_};
  auto token_serials = co_await waiting.token_serials(deadline);
  if (!token_serials) co_return;
  Admission::RenewalRules rules;
  for (const NodeRecord& node : topology->nodes) rules.members.insert(node.node);
  rules.token_serials = *std::move(token_serials);
  admission_.set_renewal_rules(std::move(rules));
  renewal_rules_due_ = env_.clock.now() + kRenewalRulesInterval;
}

bool needs_node_administration(const std::string& ca_file, std::string_view ca_pem) {
  if (crypto::setup_of(ca_pem) != crypto::ClusterSetup::manual) return false;
  const auto directory = std::filesystem::path{ca_file}.parent_path();
  std::error_code error;
  return !std::filesystem::exists(directory / "operator.pem", error) && !error;
}

}  // namespace predastore::cluster
