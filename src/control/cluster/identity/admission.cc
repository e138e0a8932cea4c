#include "cluster/identity/admission.h"

#include <fmt/format.h>

#include <utility>

namespace predastore::cluster {

using crypto::Role;

namespace {

Error refused(std::string why) { return make_error(ErrorCode::Unauthorized, std::move(why)); }

bool is_own(const crypto::Holder& holder, std::string_view node_in_path) {
  return holder.role == Role::node && node_in_path == fmt::format("{:016x}", holder.node.value());
}

}  // namespace

void Admission::set_rules(Rules rules) {
  const std::lock_guard lock(mutex_);
  rules_ = std::move(rules);
  is_informed_ = true;
}

void Admission::set_departed(std::set<NodeId> nodes) {
  const std::lock_guard lock(mutex_);
  departed_ = std::move(nodes);
}

void Admission::set_renewal_rules(RenewalRules rules) {
  const std::lock_guard lock(mutex_);
  renewal_rules_ = std::move(rules);
}

Result<void> Admission::admit(const crypto::Holder& holder) const {
  const std::lock_guard lock(mutex_);
  if (holder.role == Role::node && departed_.contains(holder.node))
    return refused("the node of this certificate was removed from the cluster");
  if (rules_.revoked.contains(holder.serial)) return refused("this certificate was revoked");
  if (!holder.name.empty() && rules_.revoked.contains(holder.name))
    return refused(
        "the name of this certificate was revoked. Issue one with another name: `predastore cert "
        "operator NAME`");
  const bool has_end = holder.ends_ms != 0;  // of a peer that is not connected yet it is not known
  if (has_end && clock_.wall_now().time_since_epoch().count() >= holder.ends_ms)
    return refused("this certificate has expired");
  if (holder.is_self_renewed) return admit_self_renewed(holder);
  return {};
}

Result<void> Admission::admit_peer(const crypto::Holder& holder) const {
  Result<void> admitted = admit(holder);
  if (admitted) return admitted;
  {
    const std::lock_guard lock(mutex_);
    if (!renewal_rules_) return admitted;
  }
  crypto::Holder renewed = holder;
  renewed.is_self_renewed = true;
  renewed.ends_ms = 0;
  return admit(renewed);
}

Result<void> Admission::admit_self_renewed(const crypto::Holder& holder) const {
  // Otherwise a revoked key could return with an older certificate that was issued for it.
  const std::string family = holder.serial.substr(0, crypto::kSerialFamilyDigits);
  const auto revoked = rules_.revoked.lower_bound(family);
  if (revoked != rules_.revoked.end() && revoked->size() == holder.serial.size() &&
      revoked->starts_with(family))
    return refused("another certificate for the same key was revoked");
  // A starting node must reach its peers before it can read the rules.
  if (!renewal_rules_) return {};
  if (!renewal_rules_->members.contains(holder.node) ||
      renewal_rules_->token_serials.contains(holder.serial))
    return refused("only a node that has joined the cluster can renew its certificate");
  return {};
}

Result<void> Admission::admit(const crypto::Holder& holder, Audience audience,
                              std::string_view node_in_path) const {
  PREDA_CHECK(admit(holder));
  const std::lock_guard lock(mutex_);
  if (audience == Audience::everyone) {
    if (holder.role != Role::none || !rules_.is_by_operators) return {};
    return refused("this certificate has no node, operator or monitor role");
  }
  if (holder.role == Role::monitoring)
    return refused("a monitor certificate can only read status, metrics and health");
  if (!is_informed_)
    return make_error(ErrorCode::Unavailable,
                      "cannot authorize the request: this node has not read the metadata since it "
                      "started. Retry later");
  if (holder.role == Role::operating || !rules_.is_by_operators) return {};
  if (audience == Audience::its_node && is_own(holder, node_in_path)) return {};
  const bool is_token = renewal_rules_ && renewal_rules_->token_serials.contains(holder.serial);
  if (audience == Audience::nodes && holder.role == Role::node && !is_token) return {};
  const bool is_self = holder.role == Role::node && holder.node == self_;
  if (audience == Audience::serving_node && is_self) return {};
  return refused(
      "this request requires an operator certificate, but used the certificate of " +
      holder.to_text() +
      ". Run the command on the cluster's first machine, or select a certificate with "
      "PREDASTORE_OPERATOR. To create one on any machine, run `predastore cert operator NAME --ca "
      "DIR` with ca.pem and ca.key in DIR, or `predastore cert restore` with the recovery secret");
}

}  // namespace predastore::cluster
