#include <random>

#include "admin/apply_file/testing/file_fixture.h"

namespace predastore::admin {
namespace {

struct ModelFile {
  std::uint32_t quota = 1000;
  bool is_public = true;
  bool has_rule = true;
  std::uint32_t days = 30;
  std::string prefix = "a/";
  bool has_key = true;
  std::set<std::string> groups{"all"};

  std::string json() const {
    const std::string rule = fmt::format(
        R"(, "lifecycle": {{"trim": {{"prefix": "{}", "expire_days": {}}}}})", prefix, days);
    return fmt::format(
        R"({{"groups": {{"all": {{}}, "g0": {{}}, "g1": {{}}}}, "keys": {{{}}},)"
        R"( "users": {{"app": {{"groups": ["{}"]}}}},)"
        R"( "buckets": {{"mail": {{"quota": "{}", "is_public": {}{}}}}}}})",
        has_key ? R"("key": {"user": "app", "secret_access_key": "app-secret"})" : "",
        fmt::join(groups, "\", \""), quota, is_public, has_rule ? rule : "");
  }
};

// What the manual promises, without a history or fingerprints.
struct ModelCluster : ModelFile {
  bool is_rule_on = true;
  bool is_key_on = true;
  bool file_disabled_rule = false;
  bool file_disabled_key = false;

  void follow(const ModelFile& before, const ModelFile& after) {
    if (before.quota != after.quota) quota = after.quota;
    if (before.is_public != after.is_public) is_public = after.is_public;
    for (const char* group : {"g0", "g1"}) {
      if (before.groups.contains(group) && !after.groups.contains(group)) groups.erase(group);
      if (!before.groups.contains(group) && after.groups.contains(group)) groups.insert(group);
    }
    if (before.has_key && !after.has_key) file_disabled_key = std::exchange(is_key_on, false);
    if (!before.has_key && after.has_key) is_key_on |= std::exchange(file_disabled_key, false);
    if (before.has_rule && !after.has_rule)
      file_disabled_rule = std::exchange(is_rule_on, false) && has_rule;
    if (after.has_rule) follow_rule(before, after);
  }

  void follow_rule(const ModelFile& before, const ModelFile& after) {
    if (before.has_rule && before.days == after.days && before.prefix == after.prefix) return;
    const bool keeps_days = has_rule && before.has_rule && before.days == after.days;
    days = keeps_days ? std::max(days, after.days) : after.days;
    prefix = after.prefix;
    is_rule_on |= !std::exchange(has_rule, true) || std::exchange(file_disabled_rule, false);
  }

  std::string text() const {
    const std::string rule = fmt::format("{} {} {}", prefix, days, is_rule_on ? "on" : "off");
    return fmt::format("{}, {}, {}, {}, {}", quota, is_public, has_rule ? rule : "", is_key_on,
                       fmt::join(groups, " "));
  }
};

// Three nodes receive the versions of one file at different times.
class ApplyFileProperty : public ApplyFileFixture, public ::testing::WithParamInterface<unsigned> {
 protected:
  std::uint32_t below(std::size_t count) { return static_cast<std::uint32_t>(dice_() % count); }
  static std::string name_of(std::size_t node) { return fmt::format("n{}", node + 1); }
  std::string file_at(std::size_t node) const { return versions_[at_[node]].json(); }

  std::string observed() {
    return fmt::format("{}, {}, {}, {}, {}", quota(), is_public(), rule("trim"),
                       is_key_enabled("key"), groups_of("app"));
  }

  void deliver(std::size_t node, std::size_t version) {
    at_[node] = version;
    if (file_at(node) == versions_.back().json()) at_[node] = versions_.size() - 1;
    const std::string before = observed();
    const auto preview = run(preview_edits(target_, file_of(name_of(node), file_at(node))));
    ASSERT_TRUE(preview) << preview.error().detail;
    EXPECT_EQ(observed(), before);
    EXPECT_EQ(encode_json(sees(name_of(node), file_at(node))), encode_json(*preview));
    EXPECT_EQ(observed() == before, preview->changes.empty()) << encode_json(*preview);
  }

  void refresh(std::size_t node) {
    if (file_at(node) == versions_.back().json()) at_[node] = versions_.size() - 1;
    ASSERT_TRUE(run(refresh_history(target_, file_of(name_of(node), file_at(node)))));
  }

  // It reaches any node first, and soon one that has the previous version.
  void edit_file() {
    ModelFile next = versions_.back();
    const std::string group = fmt::format("g{}", below(2));
    switch (below(9)) {
      case 0: next.quota = 1000 + below(3); break;
      case 1: next.is_public = !next.is_public; break;
      case 2: next.has_rule = !next.has_rule; break;
      case 3: next.days = 30 + below(3); break;
      case 4: next.prefix = next.prefix == "a/" ? "b/" : "a/"; break;
      case 5: next.has_key = !next.has_key; break;
      case 6:
        if (next.groups.erase(group) == 0) next.groups.insert(group);
        break;
      default: next = versions_[below(versions_.size())];  // a rollback
    }
    expected_.follow(versions_.back(), next);
    versions_.push_back(next);
    const std::size_t first = below(at_.size());
    deliver(first, versions_.size() - 1);
    deliver(std::exchange(current_, first), versions_.size() - 1);
    refresh(first);
  }

  void change_bucket_by_hand() {
    const std::uint32_t choice = below(5);
    if (choice == 0) {
      expected_.quota = 2000 + below(3);
      by_hand(fmt::format(R"({{"buckets": {{"mail": {{"quota": "{}"}}}}}})", expected_.quota));
    } else if (choice == 1) {
      expected_.is_public = !expected_.is_public;
      ASSERT_TRUE(run(set_bucket_access(target_, "mail", {.is_public = expected_.is_public})));
    } else if (expected_.has_rule && choice == 2) {
      expected_.days = below(2) == 0 ? 3 : 3650;
      change_rule("set", "trim", {.expire_days = expected_.days});
    } else if (expected_.has_rule && choice == 3) {
      expected_.is_rule_on = !expected_.is_rule_on;
      expected_.file_disabled_rule = false;
      change_rule("set", "trim", {.enabled = expected_.is_rule_on});
    } else if (expected_.has_rule) {
      expected_.has_rule = expected_.file_disabled_rule = false;
      change_rule("remove", "trim");
    }
  }

  void change_identity_by_hand() {
    if (below(2) == 0) {
      expected_.is_key_on = below(2) == 0;
      expected_.file_disabled_key = false;
      ASSERT_TRUE(run(here_.keys().set_enabled("key", expected_.is_key_on, soon())));
      return;
    }
    const std::string group = fmt::format("g{}", below(2));
    const bool joins = expected_.groups.erase(group) == 0;
    if (joins) expected_.groups.insert(group);
    edit_identities([&](AccountEditor editor) {
      return editor.set_link(access::Entity::USER, "app",
                             *editor.get(access::Entity::GROUP, group).value(), joins);
    });
  }

  void restart(std::size_t node) {
    EXPECT_TRUE(sees(name_of(node), file_at(node)).changes.empty());
  }

  void step() {
    const std::size_t node = below(at_.size());
    switch (below(10)) {
      case 0:
      case 1: change_bucket_by_hand(); break;
      case 2: change_identity_by_hand(); break;
      case 3: restart(node); break;
      case 4: deliver(node, at_[node] + below(versions_.size() - at_[node])); break;
      case 5:
        EXPECT_TRUE(sees(name_of(node), "{}").changes.empty());
        restart(node);
        break;
      case 6:
        set_users_mirrored(true);
        restart(node);
        promote(file_at(node));
        restart(node);
        break;
      default: edit_file();
    }
    refresh(current_);
  }

  std::mt19937 dice_{GetParam()};
  std::vector<ModelFile> versions_{ModelFile{}};
  std::array<std::size_t, 3> at_{};  // the version of each node
  std::size_t current_ = 0;          // a node with the last version
  ModelCluster expected_;
};

TEST_P(ApplyFileProperty, a_restart_changes_nothing_and_an_edit_does_what_its_preview_said) {
  for (std::size_t node = 0; node < at_.size(); ++node) sees(name_of(node), file_at(node));
  for (int number = 0; number < 120 && !HasFailure(); ++number) {
    SCOPED_TRACE(fmt::format("step {}", number));
    step();
    EXPECT_EQ(observed(), expected_.text());
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, ApplyFileProperty, ::testing::Range(1U, 7U));

}  // namespace
}  // namespace predastore::admin
