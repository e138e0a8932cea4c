#include "admin/apply_file/edits.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "admin/apply_file/caution.h"
#include "admin/apply_file/edit_plan.h"
#include "admin/apply_file/history.h"
#include "admin/targets/target_plan.h"
#include "meta/settings.h"

namespace predastore::admin {
namespace {

using meta::settings::kHadNoApplyFile;

constexpr int kHistoryAttemptsMax = 16;

SeenFile seen_file(const NodeFile& file, const ApplyHistory& history) {
  SeenFile seen{file.node, fingerprints_of(declarations_of(file)), file.is_empty};
  if (declares_only_targets(*file.manifest)) return history.with_previous_entries(std::move(seen));
  return seen;
}

// A starting node retries a transient error, and serves after InvalidArgument.
Error history_error(const Error& error) {
  if (is_transient(error)) return error;
  if (error.code == ErrorCode::Conflict)
    return make_error(ErrorCode::Unavailable, "other nodes are applying their apply files");
  return make_error(ErrorCode::InvalidArgument,
                    "failed to access the record of earlier apply files: " + error.to_string());
}

// A user or group was renamed through IAM if its entry is new in the file but exists, while another
// entry has left the file and does not. The new name alone edits nothing, so changes by hand stay.
class Renames {
 public:
  Renames(const ApplyHistory& history, const SeenFile& seen, const SettingPaths& edits,
          const LiveSettings& live)
      : history_(history), seen_(seen), edits_(edits), live_(live) {}

  // The edits that the file would have with the former names, under the new ones.
  SettingPaths find_other_edits(api::Manifest declared) {
    groups_ = pair_names("groups", declared, &api::Manifest::groups);
    for (auto& group : declared.groups) restore_name(groups_, group.first);
    for (auto& user : declared.users) {
      auto& memberships = user.second.groups;
      if (!memberships) continue;
      for (std::string& name : *memberships) restore_name(groups_, name);
    }
    users_ = pair_names("users", declared, &api::Manifest::users);
    if (groups_.empty() && users_.empty()) return edits_;
    for (auto& user : declared.users) restore_name(users_, user.first);
    for (auto& key : declared.keys) {
      auto& owner = key.second.user;
      if (owner) restore_name(users_, *owner);
    }
    for (auto& bucket : declared.buckets) {
      auto& document = bucket.second.policy;
      if (document) restore_principals(bucket.first, *document);
    }
    const SeenFile former{seen_.node, fingerprints_of(std::move(declared))};
    SettingPaths others;
    for (const std::string& text : history_.find_edits(former)) {
      const std::string path = renamed_path(text);
      // An unchanged setting may have had the new name before.
      if (edits_.contains(path) || !seen_.settings.contains(path)) others.insert(path);
    }
    return others;
  }

 private:
  using FormerNames = std::map<std::string, std::string>;  // by the new name

  static void restore_name(const FormerNames& names, std::string& name) {
    if (const auto found = names.find(name); found != names.end()) name = found->second;
  }

  static std::string new_name(const FormerNames& names, const std::string& former) {
    for (const auto& each : names) {
      if (each.second == former) return each.first;
    }
    return former;
  }

  // Among several candidates, the most similar entries belong together.
  template <class Entries>
  FormerNames pair_names(const std::string& section, const api::Manifest& declared,
                         Entries api::Manifest::* entries) const {
    std::vector<std::tuple<std::size_t, std::string, std::string>> candidates;
    for (const std::string& text : edits_) {
      const SettingPath former = SettingPath::parse(text);
      if (former.section != section || !former.setting.empty() || seen_.settings.contains(text))
        continue;
      const access::Record* namesake = live_.identity(former);  // names ignore the case
      for (const auto& entry : declared.*entries) {
        const SettingPath added{section, entry.first};
        if (!edits_.contains(added.text()) || !live_.has(added)) continue;
        if (namesake != nullptr && namesake != live_.identity(added)) continue;
        api::Manifest alone;
        (alone.*entries).emplace_back(former.name, entry.second);
        candidates.emplace_back(count_differences(former, added, std::move(alone)), added.name,
                                former.name);
      }
    }
    std::ranges::sort(candidates);
    FormerNames names;
    std::set<std::string> taken;
    for (const auto& [differences, added, former] : candidates) {
      if (!names.contains(added) && taken.insert(former).second) names.emplace(added, former);
    }
    return names;
  }

  // `alone` has only the added entry, under the former name. A group's members count too.
  std::size_t count_differences(const SettingPath& former, const SettingPath& added,
                                api::Manifest alone) const {
    const SeenFile entry{seen_.node, fingerprints_of(std::move(alone)), true};
    std::size_t count = history_.find_edits(entry).size();
    for (const std::string& text : edits_) {
      SettingPath path = SettingPath::parse(text);
      if (path.entry() == former.text() && !entry.settings.contains(text)) ++count;
      if (former.section != "groups" || path.setting != "groups" || path.item != former.name)
        continue;
      path.item = added.name;
      if (!edits_.contains(path.text())) ++count;
    }
    return count;
  }

  // A stored principal follows a rename. A name elsewhere in the policy needs the edit.
  void restore_principals(const std::string& bucket, std::string& document) const {
    const auto stored = live_.buckets.find(bucket);
    if (stored == live_.buckets.end()) return;
    const std::string current = stored->second.grants->current_policy_text(*live_.identities);
    for (const auto& user : users_) {
      const std::string added = '/' + user.first + '"';
      const std::string former = '/' + user.second + '"';
      if (current.contains(former)) continue;
      for (std::size_t at = document.find(added); at != std::string::npos;
           at = document.find(added, at + former.size()))
        document.replace(at, added.size(), former);
    }
  }

  std::string renamed_path(const std::string& text) const {
    SettingPath path = SettingPath::parse(text);
    if (path.section == "groups") path.name = new_name(groups_, path.name);
    if (path.section != "users") return path.text();
    path.name = new_name(users_, path.name);
    if (path.setting == "groups" && !seen_.settings.contains(path.text()))
      path.item = new_name(groups_, path.item);
    return path.text();
  }

  const ApplyHistory& history_;
  const SeenFile& seen_;
  const SettingPaths& edits_;
  const LiveSettings& live_;
  FormerNames groups_;
  FormerNames users_;
};

// One attempt to apply a node's file.
class EditRun {
 public:
  EditRun(const ApplyTarget& target, const NodeFile& file) : target_(target), file_(file) {}

  Task<Result<void>> plan() {
    PREDA_CO_CHECK(co_await fetch());
    const ApplyHistory& history = stored_.history;
    seen_ = seen_file(file_, history);
    PREDA_CO_TRY(const auto mark,
                 co_await kHadNoApplyFile.get(target_.buckets, target_.deadline(), file_.node));
    had_no_file_ = mark.has_value();
    is_first_ = !had_no_file_ && !history.knows(file_.node);
    if (history.has_seen(seen_) || history.is_outdated(seen_)) co_return Result<void>{};
    SettingPaths needed;
    if (is_first_) {
      for (const auto& setting : seen_.settings) needed.insert(setting.first);
    } else {
      needed = history.find_edits(seen_);
    }
    PREDA_CO_TRY(const LiveSettings live, co_await fetch_live_settings(target_, needed));
    const api::Manifest declared = declarations_of(file_);
    if (is_first_) {
      edits_ = history.find_first_edits(seen_, find_cautious_edits(declared, seen_.settings, live));
    } else {
      edits_ = Renames{history, seen_, needed, live}.find_other_edits(declared);
      for (const std::string& path : needed) {
        if (!edits_.contains(path)) renamed_.insert(path);
      }
    }
    plan_ = plan_edit(declared, {seen_.settings, edits_, history.disabled}, live);
    co_return Result<void>{};
  }

  enum class Mode : std::uint8_t { validate, preview, store };

  Task<Result<api::AppliedChanges>> apply(Mode mode) {
    if (edits_.empty()) co_return api::AppliedChanges{};
    ApplyTarget target = target_;
    target.withdrawals = &plan_.withdrawals;
    target.previews_rules = mode != Mode::validate;
    plan_.manifest.dry_run = mode != Mode::store;
    auto applied = co_await apply_manifest(target, plan_.manifest);
    if (applied) applied->kept = plan_.kept.kept;
    co_return applied;
  }

  // Conflict if another node has changed the history since plan().
  Task<Result<void>> record_start() {
    ApplyHistory& history = stored_.history;
    if (history.has_seen(seen_) || is_transient_file()) co_return Result<void>{};
    if (history.is_outdated(seen_)) {
      history.skip(seen_);
    } else {
      // These are never uncertain, or a repetition or another node would take them for edits.
      if (!renamed_.empty()) {
        history.begin(seen_, renamed_, false);
        history.finish(seen_, renamed_);
      }
      history.begin(seen_, edits_, is_first_);
      history.disabled.insert(plan_.disabled.begin(), plan_.disabled.end());
      if (edits_.empty()) history.finish(seen_, edits_);
    }
    co_return co_await store();
  }

  Task<Result<void>> record_end(std::vector<std::string> followed) {
    if (is_transient_file()) co_return Result<void>{};
    SettingPaths deferred;
    if (!followed.empty()) {
      PREDA_CO_TRY(deferred, co_await find_deferred(followed));
    }
    for (int attempt = 1; !edits_.empty(); ++attempt) {
      PREDA_CO_CHECK(co_await fetch());
      stored_.history.finish(seen_, edits_);
      stored_.history.deferred.insert(deferred.begin(), deferred.end());
      const Result<void> stored = co_await store();
      if (stored) break;
      if (stored.error().code != ErrorCode::Conflict || attempt == kHistoryAttemptsMax)
        co_return history_error(stored.error());
    }
    // The mark matters only while the history lacks the node. The next start removes it too.
    if (had_no_file_)
      (void)co_await kHadNoApplyFile.clear(target_.buckets, target_.deadline(), file_.node);
    co_return Result<void>{};
  }

 private:
  // The file that follows an empty one may be the one that an earlier release has applied.
  bool is_transient_file() const { return is_first_ && file_.is_empty && !file_.path.empty(); }

  Task<Result<void>> fetch() {
    auto fetched = co_await fetch_history(&target_.buckets, target_.deadline());
    if (!fetched) co_return history_error(fetched.error());
    stored_ = *std::move(fetched);
    co_return Result<void>{};
  }

  Task<Result<void>> store() {
    co_return co_await store_history(target_.env, &target_.buckets, &stored_, target_.deadline());
  }

  Task<Result<SettingPaths>> find_deferred(std::vector<std::string> followed) {
    PREDA_CO_TRY(const LiveSettings live, co_await fetch_live_settings(target_, SettingPaths{}));
    SettingPaths missing;
    for (const std::string& text : edits_) {
      const SettingPath path = SettingPath::parse(text);
      if (path.section != "buckets" && path.section != "keys" && !live.has(path) &&
          std::ranges::count(followed, fmt::format("{} {}", path.kind(), path.name)) > 0)
        missing.insert(path.entry());
    }
    co_return missing;
  }

  const ApplyTarget& target_;
  const NodeFile& file_;
  SeenFile seen_{};
  StoredHistory stored_;
  bool had_no_file_ = false;
  bool is_first_ = false;
  SettingPaths edits_;
  SettingPaths renamed_;  // differ from the previous file only by a rename
  EditPlan plan_;
};

}  // namespace

bool declares_only_targets(const api::Manifest& manifest) {
  return manifest.targets && !manifest.targets->empty() &&
         encode_json(manifest) == encode_json(api::Manifest{.targets = manifest.targets});
}

api::Manifest declarations_of(const NodeFile& file) {
  api::Manifest declared = *file.manifest;
  if (file.of_variable == nullptr) return declared;
  for (const auto& entry : file.of_variable->buckets) {
    api::BucketSettings* bucket = find_entry(declared.buckets, entry.first);
    if (bucket == nullptr)
      declared.buckets.push_back(entry);
    else if (!bucket->is_public.has_value() && !bucket->public_folders)
      bucket->is_public = entry.second.is_public;
  }
  return declared;
}

// Order of writes: the edited settings become uncertain in the history, they are applied, and the
// history gets their values. A rejected edit writes nothing.
Task<Result<api::AppliedChanges>> apply_edits(ApplyTarget target, NodeFile file) {
  for (int attempt = 1;; ++attempt) {
    EditRun run{target, file};
    PREDA_CO_CHECK(co_await run.plan());
    PREDA_CO_CHECK(co_await run.apply(EditRun::Mode::validate));
    const Result<void> started = co_await run.record_start();
    if (!started && started.error().code == ErrorCode::Conflict && attempt < kHistoryAttemptsMax)
      continue;
    // A full disk must not block an edit that stops a deletion.
    if (!started && is_transient(history_error(started.error())))
      co_return history_error(started.error());
    PREDA_CO_TRY(api::AppliedChanges applied, co_await run.apply(EditRun::Mode::store));
    if (!started) co_return history_error(started.error());
    PREDA_CO_CHECK(co_await run.record_end(applied.followed.value_or(std::vector<std::string>{})));
    co_return applied;
  }
}

Task<Result<api::AppliedChanges>> preview_edits(ApplyTarget target, NodeFile file) {
  EditRun run{target, file};
  PREDA_CO_CHECK(co_await run.plan());
  co_return co_await run.apply(EditRun::Mode::preview);
}

Task<Result<void>> record_no_earlier_file(ApplyTarget target, std::string node) {
  PREDA_CO_TRY(const auto mark,
               co_await kHadNoApplyFile.get(target.buckets, target.deadline(), node));
  if (mark) co_return Result<void>{};
  co_return co_await kHadNoApplyFile.put(target.buckets, 1, target.deadline(), node);
}

Task<Result<bool>> refresh_history(ApplyTarget target, NodeFile file) {
  PREDA_CO_TRY(StoredHistory stored, co_await fetch_history(&target.buckets, target.deadline()));
  ApplyHistory& history = stored.history;
  const SeenFile seen = seen_file(file, history);
  PREDA_CO_TRY(const LiveSettings live, co_await fetch_live_settings(target, history.disabled));
  std::size_t changes = history.catch_up(seen) ? 1 : 0;
  changes += std::erase_if(history.deferred, [&live](const std::string& path) {
    return live.has(SettingPath::parse(path));
  });
  // What was enabled by hand can afterwards only be disabled by hand, or by a further edit.
  if (!history.has_unfinished_edit()) {
    changes += std::erase_if(history.disabled, [&live](const std::string& path) {
      return live.is_enabled(SettingPath::parse(path)) != false;
    });
  }
  if (changes > 0) {
    const auto written =
        co_await store_history(target.env, &target.buckets, &stored, target.deadline());
    if (!written && written.error().code != ErrorCode::Conflict) co_return written.error();
  }
  co_return file.is_empty || history.is_latest(seen);
}

Task<Result<api::Manifest>> fetch_deferred_identities(meta::MetaService* meta,
                                                      api::Manifest declared, Instant deadline) {
  PREDA_CO_TRY(const StoredHistory stored, co_await fetch_history(meta, deadline));
  filter_entries(declared, [&stored](const SettingPath& at, const auto& /*entry*/) {
    return at.section == "keys" || stored.history.deferred.contains(at.text());
  });
  co_return declared;
}

}  // namespace predastore::admin
