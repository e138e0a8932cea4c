#include "node/identity/admission_rules.h"

#include <filesystem>
#include <string>
#include <string_view>
#include <utility>

#include "admin/waiting_identities.h"
#include "crypto/certificates.h"
#include "env/beat.h"
#include "meta/administration.h"

namespace predastore::node {
namespace {

constexpr Duration kInterval = 500ms;
constexpr Duration kRenewalRulesInterval = 10s;
constexpr Duration kTimeout = 5s;
constexpr std::uint32_t kPage = 1000;

}  // namespace

void AdmissionRules::stop() {
  is_stopping_ = true;
  stopped_.notify_all();
}

Task<void> AdmissionRules::run() {
  while (!is_stopping_) {
    co_await look();
    if (!is_stopping_ && env_.clock.now() >= renewal_rules_due_) {
      const bool was_founded = is_founded_;
      co_await refresh_renewal_rules();
      if (is_founded_ && !was_founded) continue;
    }
    const Instant until = next_beat(env_.clock.now(), kInterval);
    while (!is_stopping_ && env_.clock.now() < until) (void)co_await stopped_.wait_until(until);
  }
}

// What was known stays when the metadata cannot be read.
Task<void> AdmissionRules::look() {
  admin::Admission::Rules rules;
  // The setting is absent in clusters of release 0.1.0, which nodes administer, but also until a
  // new cluster has been founded.
  rules.is_by_operators = !is_founded_;
  std::string after;
  for (;;) {
    const auto page = co_await meta_.list_settings(meta::kAllOfAdministration, after, kPage,
                                                   env_.clock.now() + kTimeout);
    if (!page) co_return;
    for (const auto& [name, value] : page->settings) {
      if (name == meta::kAdministeredBy) rules.is_by_operators = value == meta::kByOperators;
      if (name.starts_with(meta::kRevoked))
        rules.revoked.insert(name.substr(std::string_view{meta::kRevoked}.size()));
    }
    if (!page->is_truncated || page->settings.empty()) break;
    after = page->settings.back().first;
  }
  admission_.set_rules(std::move(rules));
}

Task<void> AdmissionRules::refresh_renewal_rules() {
  const Instant deadline = env_.clock.now() + kTimeout;
  const auto topology = co_await meta_.topology(deadline);
  if (!topology || topology->nodes.empty() || is_stopping_) co_return;
  is_founded_ = true;
  admin::WaitingIdentities waiting{meta_};
  auto token_serials = co_await waiting.token_serials(deadline);
  if (!token_serials) co_return;
  admin::Admission::RenewalRules rules;
  for (const NodeRecord& node : topology->nodes) rules.members.insert(node.node);
  rules.token_serials = *std::move(token_serials);
  admission_.set_renewal_rules(std::move(rules));
  renewal_rules_due_ = env_.clock.now() + kRenewalRulesInterval;
}

bool needs_node_administration(const Config& config, std::string_view ca_pem) {
  if (crypto::setup_of(ca_pem) != crypto::ClusterSetup::manual) return false;
  const auto directory = std::filesystem::path{config.ca_file}.parent_path();
  std::error_code error;
  return !std::filesystem::exists(directory / "operator.pem", error) && !error;
}

}  // namespace predastore::node
