#include "admin/apply_file/drift.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "access/rules/people.h"
#include "access/rules/sign_on.h"
#include "admin/apply_file/edits.h"
#include "admin/apply_file/live_settings.h"

namespace predastore::admin {
namespace {

constexpr std::size_t kSettingsNamedMax = 5;
constexpr std::size_t kDifferencesNamedMax = 3;

std::string file_title(const NodeFile& file) {
  if (file.path.empty()) return "PREDASTORE_BUCKETS of node " + file.node;
  return fmt::format("the apply file {} of node {}", file.path, file.node);
}

// Leaves out the values of "SETTING: A -> B" and "VERB KIND rule ID from A to B".
std::string setting_in_detail(const std::string& detail) {
  for (const char* kind : {"lifecycle rule ", "replication rule "}) {
    const std::size_t start = detail.find(' ') + 1;
    if (detail.find(kind) != start) continue;
    return detail.substr(start, std::min(detail.find(" as {"), detail.find(" from {")) - start);
  }
  if (detail.starts_with("public access: ")) return "public";  // one setting of the file
  if (detail.find(" -> ") != std::string::npos) return detail.substr(0, detail.find(": "));
  if (detail.ends_with(" versioning")) return "versioning";
  return "the file would " + detail;
}

api::FileDifference describe_difference(const NodeFile& file, const api::AppliedChange& change) {
  api::FileDifference found{change.kind + ' ' + change.name};
  if (change.action == "create") {
    found.text =
        fmt::format("{} is missing, although {} declares it", found.resource, file_title(file));
    found.details = {"create"};
    return found;
  }
  found.details = change.details.value_or(std::vector<std::string>{});
  std::vector<std::string> settings;
  for (const std::string& detail : found.details) {
    std::string setting = setting_in_detail(detail);
    if (settings.size() < kSettingsNamedMax && std::ranges::count(settings, setting) == 0)
      settings.push_back(std::move(setting));
  }
  found.text = fmt::format("{} differs from {}: {}", found.resource, file_title(file),
                           fmt::join(settings, ", "));
  return found;
}

// The order of groups and policies has no effect.
void adopt_member_order(const LiveSettings& live, const SettingPath& list,
                        std::optional<std::vector<std::string>>& declared) {
  if (!declared) return;
  std::vector<std::string> stored = live.members(list);
  if (std::ranges::is_permutation(stored, *declared)) declared = std::move(stored);
}

// No file can move people to another issuer, so a plan would only fail. Clears such a URL.
void compare_issuer(const NodeFile& file, const access::AccessState& state, api::SsoSettings& sso,
                    std::vector<api::FileDifference>& found) {
  const access::Record* current = access::find_sign_on(state);
  if (!sso.url || current == nullptr || current->is_mirrored()) return;
  const std::string& issuer = access::issuer_of(current->entity());
  if (*sso.url == issuer || !access::has_people(state, current->entity().id())) return;
  api::FileDifference difference{"sso"};
  difference.text = fmt::format(
      "sso differs from {}: url. People sign in through {}, so change `url` in the file to that",
      file_title(file), issuer);
  difference.details.push_back(fmt::format("url: {} -> {}", issuer, *sso.url));
  found.push_back(std::move(difference));
  sso.url.reset();
}

Task<Result<void>> compare_part(const ApplyTarget& target, const NodeFile& file, api::Manifest part,
                                std::vector<api::FileDifference>* found) {
  part.dry_run = true;
  const auto planned = co_await apply_manifest(target, part);
  if (!planned && planned.error().code != ErrorCode::InvalidArgument) co_return planned.error();
  if (!planned) {
    const std::string& reason = planned.error().detail;
    found->push_back(
        {"file", fmt::format("the cluster conflicts with {}: {}", file_title(file), reason), {}});
    found->back().details.push_back(reason);
    co_return Result<void>{};
  }
  for (const api::AppliedChange& change : planned->changes) {
    const bool returns_at_start = change.action == "create" && change.kind == "bucket" &&
                                  file.of_variable != nullptr &&
                                  find_entry(file.of_variable->buckets, change.name) != nullptr;
    if (!returns_at_start) found->push_back(describe_difference(file, change));
  }
  for (const std::string& id : planned->revoked_keys.value_or(std::vector<std::string>{})) {
    const std::string text = fmt::format(
        "key {} has a revoked secret in {} (remove the key there, write enabled = false, or "
        "declare a new secret)",
        id, file_title(file));
    found->push_back({"key " + id, text, {"revoked"}, true});
  }
  co_return Result<void>{};
}

}  // namespace

// Buckets are compared separately, so that a conflict of an identity does not hide them.
Task<Result<std::vector<api::FileDifference>>> compare_with_file(ApplyTarget target, NodeFile file,
                                                                 api::CompareApplyFile scope) {
  target.view = nullptr;  // with it, a plan polls all nodes
  target.previews_rules = false;
  api::Manifest others = declarations_of(file);
  api::Manifest buckets{.buckets = std::exchange(others.buckets, {})};
  if (scope.buckets) {
    const std::vector<std::string>& names = *scope.buckets;
    std::erase_if(buckets.buckets, [&names](const auto& each) {
      return std::ranges::count(names, each.first) == 0;
    });
  }
  PREDA_CO_TRY(const LiveSettings live, co_await fetch_live_settings(target, SettingPaths{}));
  for (auto& [name, group] : others.groups)
    adopt_member_order(live, {"groups", name, "policies"}, group.policies);
  for (auto& [name, user] : others.users) {
    adopt_member_order(live, {"users", name, "policies"}, user.policies);
    adopt_member_order(live, {"users", name, "groups"}, user.groups);
  }
  std::vector<api::FileDifference> found;
  if (others.sso) compare_issuer(file, *live.identities, *others.sso, found);
  PREDA_CO_CHECK(co_await compare_part(target, file, std::move(others), &found));
  if (buckets.buckets.empty()) co_return found;
  PREDA_CO_CHECK(co_await compare_part(target, file, std::move(buckets), &found));
  co_return found;
}

std::string describe_new_differences(const std::vector<api::FileDifference>& before,
                                     std::vector<api::FileDifference> after) {
  std::set<std::pair<std::string, std::string>> known;
  for (const api::FileDifference& each : before) {
    for (const std::string& detail : each.details) known.emplace(each.resource, detail);
  }
  std::erase_if(after, [&known](const api::FileDifference& each) {
    return std::ranges::all_of(each.details, [&](const std::string& detail) {
      return known.contains({each.resource, detail});
    });
  });
  if (after.empty()) return {};
  std::string text;
  for (std::size_t i = 0; i < std::min(after.size(), kDifferencesNamedMax); ++i)
    text += (i == 0 ? "" : "; ") + after[i].text;
  if (after.size() > kDifferencesNamedMax)
    text += fmt::format("; and {} more", after.size() - kDifferencesNamedMax);
  return text + ". A restart keeps your change. Update the file to match";
}

}  // namespace predastore::admin
