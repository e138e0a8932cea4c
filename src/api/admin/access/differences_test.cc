#include "admin/access/differences.h"

#include <fmt/ranges.h>

#include <bitset>

#include "access/bucket/decide.h"
#include "access/testing/access_fixture.h"
#include "admin/access/apply.h"
#include "admin/access/grants.h"
#include "admin/buckets/bucket_update.h"
#include "admin/handlers/feed_options.h"

namespace predastore::admin {
namespace {

class ApplyProperties : public access::AccessFixture {
 protected:
  // The lines that a file can have. Those before kGrantCount grant access.
  enum Line : std::uint8_t {
    kPublic,
    kFolderA,
    kFolderB,
    kPolicyForAll,
    kPolicyForUser,
    kUserReads,
    kUserWrites,
    kMember,
    kGroupReads,
    kAttached,
    kKeyWrites,
    kGrantCount,
    kEmptyLists = kGrantCount,  // instead of omitted ones
    kRuleA,
    kRuleB,
    kQuota,
    kCors,
    kVersioning,
    kRate,
    kKeepChanges,
    kLineCount
  };
  using File = std::bitset<kLineCount>;
  using Names = std::vector<std::string>;

  File random_file() {
    File file{world_.random.next_u64()};
    if (file[kPublic]) file.reset(kFolderA).reset(kFolderB);  // they share one TOML key
    return file;
  }

  static std::optional<Names> listed(const File& file, const std::map<Line, std::string>& items) {
    Names names;
    for (const auto& [line, name] : items) {
      if (file[line]) names.push_back(name);
    }
    return names.empty() && !file[kEmptyLists] ? std::nullopt : std::optional{names};
  }

  static api::BucketSettings bucket_of(const File& file, const std::string& name) {
    const auto allow = [&name](const std::string& principal, const char* folder) {
      return fmt::format(R"({{"Effect": "Allow", "Principal": {{"AWS": "{}"}}, )"
                         R"("Action": "s3:GetObject", "Resource": "arn:aws:s3:::{}/{}/*"}})",
                         principal, name, folder);
    };
    api::BucketSettings bucket;
    if (file[kPublic])
      bucket.is_public = true;
    else
      bucket.public_folders = listed(file, {{kFolderA, "a"}, {kFolderB, "b/"}});
    const std::string user = "arn:aws:iam::000000000000:user/" + name;
    if (const auto all =
            listed(file, {{kPolicyForAll, allow("*", "c")}, {kPolicyForUser, allow(user, "d")}}))
      bucket.policy =
          all->empty() ? "" : fmt::format(R"({{"Statement": [{}]}})", fmt::join(*all, ","));
    if (const auto ids = listed(file, {{kRuleA, "a"}, {kRuleB, "b"}})) {
      bucket.lifecycle.emplace();
      for (const std::string& id : *ids)
        bucket.lifecycle->push_back({id, {.prefix = id, .expire_days = 1}});
    }
    if (const auto origins = listed(file, {{kCors, "*"}}))
      bucket.cors.emplace(origins->size(), cors_rule_for(*origins));
    if (file[kQuota]) bucket.quota = "1GiB";
    if (file[kVersioning]) bucket.versioning = true;
    if (file[kKeepChanges]) bucket.keep_changes = "1d";
    return bucket;
  }

  // All resources have the same name, so that one cluster serves many cases.
  Result<api::AppliedChanges> apply(const File& file, const std::string& name,
                                    bool is_dry_run = false) {
    const auto scopes = [&](Line line, const char* folder) {
      return listed(file, {{line, name + folder}}).value_or(Names{});
    };
    const auto permissions = [&file](const Grants& grants) -> std::optional<std::string> {
      if (grants.empty() && !file[kEmptyLists]) return std::nullopt;
      return policy_from_grants(grants).value();
    };
    api::Manifest manifest{.dry_run = is_dry_run};
    manifest.buckets.emplace_back(name, bucket_of(file, name));
    manifest.groups.emplace_back(name,
                                 api::GroupSettings{permissions({scopes(kGroupReads, "/e")})});
    api::UserSettings user;
    user.policy = permissions({scopes(kUserReads, "/f"), scopes(kUserWrites, "/f")});
    user.groups = listed(file, {{kMember, name}});
    user.policies = listed(file, {{kAttached, "AmazonS3ReadOnlyAccess"}});
    if (file[kRate]) user.requests_per_second = 9;
    manifest.users.emplace_back(name, user);
    const auto limit = permissions({Names{name + "/e"}, scopes(kKeyWrites, "/e")});
    manifest.keys = {{name, {{.user = name}, "secret-key"}},
                     {name + "-alone", {{.policy = limit}, "secret-key"}}};
    return run(apply_manifest(target_, manifest));
  }

  // One bit for each caller, action and key.
  std::uint64_t rights(const std::string& name) {
    const auto state = run(here_.store().latest(soon())).value();
    const auto bucket =
        run(access::load_bucket_access(meta_.service(), name, soon(), nullptr)).value();
    const access::policy::MapContext context;
    std::uint64_t bits = 0;
    for (const access::IdentityPtr& caller :
         {std::make_shared<const access::Identity>(), lookup(here_, {name}).identity,
          lookup(here_, {name + "-alone"}).identity}) {
      for (const char* action : {"s3:GetObject", "s3:PutObject"}) {
        for (const char* key : {"a/1", "a2/1", "b/1", "c/1", "d/1", "e/1", "f/1"})
          bits =
              2 * bits +
              (access::decide(*state, *caller, {action, *bucket, key}, context).is_allowed() ? 1U
                                                                                             : 0U);
      }
    }
    return bits;
  }

  // Reads the cluster without the code that compares.
  std::string observe(const std::string& name) {
    const auto stored = run(BucketUpdate::fetch(&meta_.service(), name, soon())).value();
    const BucketRecord& bucket = stored.bucket();
    api::BucketRules rules = stored.rules();
    std::ranges::sort(rules.lifecycle, {}, [](const auto& rule) { return rule.first; });
    const auto feed = run(fetch_feed_settings(meta_.service(), bucket.incarnation, soon())).value();
    return fmt::format("{:x} {} {} {} {} {}", rights(name), encode_json(rules), bucket.quota_bytes,
                       bucket.was_versioned(), feed.keep_ms.value_or(0),
                       lookup(here_, {name}).identity->rate_limit.requests_per_second);
  }

  ApplyTarget target_{env_, meta_.service(), here_.cache(), RsConfig{1, 0}, "us-east-1"};
};

TEST_F(ApplyProperties, removing_a_grant_never_widens_access) {
  int narrowed = 0;
  for (int round = 0; round < 60; ++round) {
    const std::string name = fmt::format("case{}", round);
    File file = random_file();
    ASSERT_TRUE(apply(file, name)) << file;
    for (int step = 0; step < 20; ++step) {
      const std::size_t line = world_.random.below(kGrantCount);
      if (!file[line]) continue;
      const std::uint64_t before = rights(name);
      file.reset(line);
      // The second run is that of a restart. A rejected file must change nothing.
      const bool is_accepted = apply(file, name).has_value();
      EXPECT_EQ(apply(file, name).has_value(), is_accepted);
      const std::uint64_t after = rights(name);
      ASSERT_EQ(is_accepted ? before & after : before, after) << file << " lost line " << line;
      if (after != before) ++narrowed;
    }
  }
  EXPECT_GT(narrowed, 30);
}

TEST_F(ApplyProperties, no_changes_means_that_the_cluster_equals_one_created_from_the_file) {
  int silent = 0;
  for (std::size_t round = 0; round < std::size_t{4} * kLineCount; ++round) {
    const std::string edited = fmt::format("edited{}", round);
    const std::string fresh = fmt::format("fresh{}", round);
    File file = random_file();
    ASSERT_TRUE(apply(file, edited) && apply(file.flip(round % kLineCount), fresh)) << file;
    const api::AppliedChanges repeated = apply(file, fresh, true).value();
    EXPECT_TRUE(repeated.changes.empty() && !repeated.kept) << encode_json(repeated);
    const auto plan = apply(file, edited, true);
    if (!plan) continue;
    for (const api::AppliedChange& change : plan->changes) EXPECT_TRUE(change.details) << file;
    EXPECT_TRUE(!plan->changes.empty() || plan->kept || observe(edited) == observe(fresh)) << file;
    EXPECT_EQ(encode_json(apply(file, edited).value()), encode_json(*plan));
    const api::AppliedChanges rest = apply(file, edited).value();
    EXPECT_TRUE(rest.changes.empty()) << encode_json(rest);
    if (rest.kept) continue;
    ++silent;
    EXPECT_EQ(observe(edited), observe(fresh)) << file;
  }
  EXPECT_GT(silent, 20);
}

TEST_F(ApplyProperties, a_difference_has_the_old_and_the_new_value_but_no_secret) {
  const auto created = apply(File{}.set(kUserReads).set(kQuota), "shop");
  EXPECT_EQ(encode_json(created.value()).find("secret-key"), std::string::npos);
  const auto plan = apply(File{}.set(kUserWrites), "shop").value();
  EXPECT_EQ(plan.changes.at(0).details, Names{"permissions: read shop/f -> write shop/f"});
  EXPECT_EQ(plan.kept.value().at(0).details, Names{"quota: 1GiB (not in the file)"});
}

}  // namespace
}  // namespace predastore::admin
