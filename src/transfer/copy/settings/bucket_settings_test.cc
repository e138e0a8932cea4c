#include "copy/settings/bucket_settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "access/bucket/bucket_access.h"
#include "access/bucket/decide.h"
#include "access/testing/test_access.h"
#include "events/rules.h"
#include "kms/testing/fake_key_service.h"
#include "lifecycle/rules.h"
#include "meta/testing/meta_fixture.h"

namespace predastore::copy {
namespace {

// A source that has only settings.
class SettingsOnlySource final : public Source {
 public:
  Task<Result<std::optional<std::string>>> fetch_setting(std::string, std::string name) override {
    if (errors.contains(name)) co_return errors.at(name);
    std::optional<std::string> response;
    if (documents.contains(name)) response = documents.at(name);
    co_return response;
  }
  bool is_minio() const override { return identifies_as_minio; }
  void stop() override {}

  Task<Result<std::vector<std::string>>> list_buckets() override { co_return ErrorCode::Internal; }
  Task<Result<SourcePage>> list(SourceBucket, ListMarker) override {
    co_return ErrorCode::Internal;
  }
  Task<Result<std::optional<SourceVersion>>> find_current(SourceBucket, std::string) override {
    co_return ErrorCode::Internal;
  }
  Task<Result<bool>> exists(SourceBucket, std::string, std::string) override {
    co_return make_error(ErrorCode::Internal);
  }
  Task<Result<std::optional<PresentVersion>>> fetch_present(SourceBucket, SourceVersion,
                                                            bool) override {
    co_return ErrorCode::Internal;
  }
  Task<Result<VersionDetails>> describe(SourceBucket, SourceVersion) override {
    co_return ErrorCode::Internal;
  }
  Task<Result<OpenedVersion>> open(SourceBucket, SourceVersion) override {
    co_return ErrorCode::Internal;
  }
  Task<Result<std::unique_ptr<SourceBody>>> open_range(SourceBucket, SourceVersion,
                                                       SourcePart) override {
    co_return ErrorCode::Internal;
  }
  Task<Result<std::vector<SourcePart>>> fetch_parts(SourceBucket, SourceVersion,
                                                    std::uint32_t) override {
    co_return ErrorCode::Internal;
  }

  std::map<std::string, std::string> documents;
  std::map<std::string, ErrorCode> errors;
  bool identifies_as_minio = false;
};

// Imports the settings of bucket "old" into "b".
class ImportedSettings : public meta::MetaTest {
 protected:
  using Names = std::vector<std::string>;
  static constexpr const char* kPublicRead =
      R"({"Effect":"Allow","Principal":"*","Action":"s3:GetObject",)"
      R"("Resource":"arn:aws:s3:::old/*"})";
  static constexpr const char* kPublicListing =
      "<AccessControlPolicy><Owner><ID>owner</ID></Owner><AccessControlList>"
      "<Grant><Grantee><URI>http://acs.amazonaws.com/groups/global/AllUsers</URI></Grantee>"
      "<Permission>READ</Permission></Grant></AccessControlList></AccessControlPolicy>";

  SettingsTarget target() { return {host_.environment(), service(), &keys_, access_.store()}; }
  Result<SourceSettings> fetch() { return run(fetch_settings(&source_, "old", target(), "b")); }
  // Returns the settings that differ.
  Names import(SettingsStage stage = SettingsStage::during_import) {
    const SourceSettings settings = fetch().value();
    notes_ = run(apply_settings(target(), record(), &settings, stage, &applied_)).value();
    Names names;
    for (const SettingNote& note : notes_) names.push_back(note.setting);
    return names;
  }

  BucketRecord record() { return run(service().get_bucket("b", soon())).value(); }
  meta::BucketDocument document(const std::string& name) {
    return run(service().get_bucket_document("b", name, soon())).value();
  }
  void set_locally(const std::string& name, std::optional<std::string> value) {
    ASSERT_TRUE(run(service().set_bucket_document({"b", name, std::move(value), {}}, soon())));
  }
  bool allows(const access::TestKey* key, std::string_view action, std::string_view object = "k") {
    const auto state = run(access_.store().latest(soon())).value();
    const auto bucket = run(access::load_bucket_access(service(), "b", soon(), nullptr)).value();
    access::Identity identity;
    if (key != nullptr) identity = *run(access_.cache().lookup(key->id, "", soon()))->identity;
    const access::policy::MapContext context;
    return access::decide(*state, identity, {action, *bucket, object}, context).is_allowed();
  }
  std::vector<lifecycle::Rule> import_rules(std::string_view rules, std::size_t loss_count) {
    source_.documents["lifecycle"] =
        fmt::format("<LifecycleConfiguration>{}</LifecycleConfiguration>", rules);
    EXPECT_EQ(import(SettingsStage::at_end), Names(loss_count, "lifecycle"));
    const auto stored = document("lifecycle").value;
    return stored ? lifecycle::decode(*stored)->rules : std::vector<lifecycle::Rule>{};
  }

  void set_policy(std::initializer_list<std::string_view> statements) {
    source_.documents["policy"] =
        fmt::format(R"({{"Version":"2012-10-17","Statement":[{}]}})", fmt::join(statements, ","));
  }
  void set_tag(std::string_view value) {
    source_.documents["tagging"] = fmt::format(
        "<Tagging><TagSet><Tag><Key>k</Key><Value>{}</Value></Tag></TagSet></Tagging>", value);
  }
  static std::string block(std::string_view flag) {
    return fmt::format(
        "<PublicAccessBlockConfiguration><{0}>true</{0}></PublicAccessBlockConfiguration>", flag);
  }
  static std::string rule(std::string_view content) {
    return fmt::format("<Rule><Status>Enabled</Status>{}</Rule>", content);
  }

  SettingsOnlySource source_;
  kms::FakeKeyService keys_;
  access::TestAccess access_{host_.environment(), service()};
  AppliedSettings applied_;
  std::vector<SettingNote> notes_;
};

TEST_F(ImportedSettings, follow_changes_and_removals_and_are_written_once) {
  set_tag("1");
  EXPECT_EQ(import(), Names{});
  const meta::BucketDocument first = document("tagging");
  EXPECT_EQ(import(), Names{});
  EXPECT_EQ(document("tagging").changes, first.changes);

  applied_.clear();  // a crash before it was stored
  EXPECT_EQ(import(), Names{});
  set_tag("2");
  EXPECT_EQ(import(), Names{});
  EXPECT_NE(document("tagging").value.value(), first.value.value());
  source_.documents.clear();
  EXPECT_EQ(import(), Names{});
  EXPECT_FALSE(document("tagging").value);
}

TEST_F(ImportedSettings, never_overwrite_the_operator) {
  set_locally("cors", "before the import");
  set_tag("1");
  EXPECT_EQ(import(), Names{});
  EXPECT_EQ(document("cors").value, "before the import");
  set_locally("tagging", std::nullopt);
  EXPECT_EQ(import(), Names{"tagging"});
  EXPECT_FALSE(document("tagging").value);
}

TEST_F(ImportedSettings, that_cannot_be_read_are_not_removed) {
  set_tag("1");
  EXPECT_EQ(import(), Names{});
  source_.errors["tagging"] = ErrorCode::Unauthorized;
  ASSERT_EQ(import(), Names{"tagging"});
  EXPECT_NE(notes_.front().detail.find("s3:GetBucketTagging"), std::string::npos);
  EXPECT_TRUE(document("tagging").value);

  source_.errors["tagging"] = ErrorCode::Unavailable;
  EXPECT_EQ(code_of(fetch()), ErrorCode::Unavailable);
  source_.errors = {{"object-lock", ErrorCode::Unauthorized}};
  EXPECT_EQ(code_of(fetch()), ErrorCode::Unauthorized);
  source_.errors.clear();
  source_.documents["versioning"] = "<html/>";
  EXPECT_EQ(code_of(fetch()), ErrorCode::Unavailable);
}

TEST_F(ImportedSettings, defer_what_would_disturb_the_copy) {
  source_.identifies_as_minio = true;
  source_.documents = {
      {"object-lock",
       "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>"
       "<DefaultRetention><Mode>GOVERNANCE</Mode><Days>30</Days></DefaultRetention></Rule>"
       "</ObjectLockConfiguration>"},
      {"lifecycle", "<LifecycleConfiguration>" + rule("<Expiration><Days>1</Days></Expiration>") +
                        "</LifecycleConfiguration>"},
      {kMinioQuotaSetting, R"({"quota":1000,"size":0,"quotatype":"hard"})"}};
  for (const SettingsStage stage :
       {SettingsStage::during_import, SettingsStage::at_end, SettingsStage::during_import}) {
    const bool is_active = stage == SettingsStage::at_end;
    EXPECT_EQ(import(stage), Names{});
    const BucketRecord bucket = record();
    EXPECT_TRUE(bucket.has_object_lock);
    EXPECT_EQ(bucket.default_retention.days, is_active ? 30U : 0U);
    EXPECT_EQ(bucket.quota_bytes, is_active ? 1000U : 0U);
    EXPECT_EQ(bucket.lifecycle.generation != 0, is_active);
  }
}

TEST_F(ImportedSettings, report_what_is_configured_but_not_defaults) {
  source_.documents = {
      {"notification", "<NotificationConfiguration/>"},
      {"logging", "<BucketLoggingStatus><!--<LoggingEnabled/>--></BucketLoggingStatus>"},
      {"accelerate", "<AccelerateConfiguration/>"},
      {"website", "<ListBucketResult/>"},
      {"metrics", "<List><IsTruncated>false</IsTruncated></List>"}};
  EXPECT_TRUE(fetch()->notes.empty());
  source_.documents = {
      {"versioning",
       "<VersioningConfiguration><Status>Suspended</Status><MfaDelete>Enabled</MfaDelete>"
       "</VersioningConfiguration>"},
      {"notification", "<N><QueueConfiguration/></N>"},
      {"replication", "<R><Rule/></R>"},
      {"cors", "<CORSConfiguration><Unknown/></CORSConfiguration>"}};
  EXPECT_EQ(import(), (Names{"versioning", "cors", "replication", "notification"}));
  EXPECT_EQ(record().versioning, Versioning::suspended);
}

TEST_F(ImportedSettings, keep_notification_rules_whose_target_allows_the_account) {
  source_.documents["notification"] =
      "<NotificationConfiguration><EventBridgeConfiguration/><TopicConfiguration>"
      "<Topic>arn:aws:sns:eu-west-1:111122223333:hook</Topic><Event>s3:ObjectCreated:*</Event>"
      "<Event>s3:ObjectAccessed:*</Event></TopicConfiguration></NotificationConfiguration>";
  const auto expect_note = [this](const char* text, bool is_kept) {
    ASSERT_EQ(import(), Names(2, "notification"));
    EXPECT_NE(notes_[0].detail.find("EventBridge"), std::string::npos);
    EXPECT_NE(notes_[1].detail.find(text), std::string::npos) << notes_[1].detail;
    EXPECT_EQ(document("notification").value.has_value(), is_kept);
  };
  expect_note("`predastore target create hook URL`", false);
  events::Target hook{.name = "hook", .url = "http://hook.test/", .accounts = {"111122223333"}};
  ASSERT_TRUE(run(events::kTarget.put(service(), hook, soon(), hook.name)));
  expect_note("may not use", false);
  hook.accounts = {"*"};
  ASSERT_TRUE(run(events::kTarget.put(service(), hook, soon(), hook.name)));
  expect_note("reads cause no", true);

  source_.documents.clear();
  EXPECT_EQ(import(), Names{});
  EXPECT_FALSE(document("notification").value);
}

TEST_F(ImportedSettings, use_a_master_key_that_exists) {
  source_.documents["encryption"] =
      "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>"
      "<SSEAlgorithm>aws:kms</SSEAlgorithm><KMSMasterKeyID>named</KMSMasterKeyID>"
      "</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>";
  keys_.master_keys.clear();
  EXPECT_EQ(import(), Names{"encryption"});
  EXPECT_EQ(record().encryption, BucketEncryption{});
  keys_.master_keys.insert(kms::kDefaultKeyName);
  EXPECT_EQ(import(), Names{});
  EXPECT_EQ(record().encryption, BucketEncryption{EncryptionMode::sse_kms});
  keys_.master_keys.insert("named");
  EXPECT_EQ(import(), Names{});
  EXPECT_EQ(record().encryption.kms_key_id, "named");
  keys_.failure = make_error(ErrorCode::Unavailable);
  EXPECT_EQ(code_of(fetch()), ErrorCode::Unavailable);
}

TEST_F(ImportedSettings, are_public_only_if_no_block_prohibits_it) {
  set_policy({kPublicRead});
  source_.errors["publicAccessBlock"] = ErrorCode::Unauthorized;
  EXPECT_EQ(import(), (Names{"publicAccessBlock", "policy"}));
  EXPECT_FALSE(allows(nullptr, "s3:GetObject"));
  source_.errors.clear();
  for (const std::string_view flag : {"RestrictPublicBuckets", "BlockPublicPolicy"}) {
    source_.documents["publicAccessBlock"] = block(flag);
    EXPECT_EQ(import(), Names{});
    EXPECT_EQ(allows(nullptr, "s3:GetObject"), flag == "BlockPublicPolicy");
  }

  source_.documents.erase("publicAccessBlock");
  for (const std::string& account_block :
       {block("BlockPublicPolicy"), block("RestrictPublicBuckets"), std::string{}}) {
    ASSERT_TRUE(
        run(access_.cache().set_public_access_block(access::kTestAccount, account_block, soon())));
    EXPECT_EQ(import(), Names(account_block.empty() ? 0 : 1, "policy"));
    EXPECT_EQ(allows(nullptr, "s3:GetObject"), account_block.empty());
  }

  set_locally("publicAccessBlock", block("BlockPublicPolicy"));
  EXPECT_EQ(import(), (Names{"policy", "publicAccessBlock"}));
  EXPECT_FALSE(allows(nullptr, "s3:GetObject"));
}

TEST_F(ImportedSettings, grant_nothing_to_a_namesake_of_a_principal) {
  const access::TestKey alice = run(access_.add_user("alice", ""));
  set_policy(
      {R"({"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::000000000000:user/alice"},)"
       R"("Action":"s3:*","Resource":"arn:aws:s3:::old/*"})",
       R"({"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"*","Condition":)"
       R"({"StringNotEquals":{"aws:SourceVpce":"vpce-1"}}})",
       R"({"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"arn:aws:s3:::b*"})"});
  EXPECT_EQ(import(), Names(3, "policy"));
  EXPECT_FALSE(allows(&alice, "s3:GetObject"));
}

TEST_F(ImportedSettings, keep_or_widen_a_deny) {
  set_policy({kPublicRead,
              R"({"Effect":"Deny","Principal":{"AWS":"arn:aws:iam::111122223333:user/bob"},)"
              R"("Action":["s3:GetObject","s3:Future"],"Resource":"arn:aws:s3:::old/*"})",
              R"({"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Condition":)"
              R"({"Future":{"aws:Referer":"x"}},"Resource":"arn:aws:s3:::old/secret"})"});
  EXPECT_EQ(import(), Names{"policy"});
  const access::TestKey alice = run(access_.add_user("alice", ""));
  const access::TestKey bob = run(access_.add_user("bob", ""));
  EXPECT_TRUE(allows(&alice, "s3:GetObject"));
  EXPECT_FALSE(allows(&alice, "s3:GetObject", "secret"));
  EXPECT_FALSE(allows(&bob, "s3:GetObject"));
}

TEST_F(ImportedSettings, keep_the_grants_of_an_acl_to_groups) {
  source_.documents["acl"] =
      "<AccessControlPolicy><Owner><ID>owner</ID></Owner><AccessControlList>"
      "<Grant><Grantee><ID>owner</ID></Grantee><Permission>FULL_CONTROL</Permission></Grant>"
      "<Grant><Grantee><ID>other</ID></Grantee><Permission>WRITE</Permission></Grant>"
      "<Grant><Grantee><URI>http://acs.amazonaws.com/groups/global/AllUsers</URI></Grantee>"
      "<Permission>READ</Permission></Grant></AccessControlList></AccessControlPolicy>";
  EXPECT_EQ(import(), Names{"acl"});
  EXPECT_EQ(document("acl").value, "READ=AllUsers,FULL_CONTROL=000000000000");
  EXPECT_TRUE(allows(nullptr, "s3:ListBucket", ""));
}

TEST_F(ImportedSettings, have_no_public_acl_without_the_policy_that_restricts_it) {
  source_.documents["acl"] = kPublicListing;
  set_policy({R"({"Effect":"Deny","Principal":"*","Action":"s3:ListBucket",)"
              R"("Resource":"arn:aws:s3:::old"})"});
  EXPECT_EQ(import(), Names{});
  set_locally("policy", std::nullopt);
  EXPECT_EQ(import(), (Names{"acl", "policy"}));
  EXPECT_FALSE(allows(nullptr, "s3:ListBucket", ""));
}

TEST_F(ImportedSettings, keep_the_block_while_an_imported_acl_cannot_be_read) {
  source_.documents = {{"acl", kPublicListing}, {"publicAccessBlock", block("IgnorePublicAcls")}};
  EXPECT_EQ(import(), Names{});
  source_.documents.clear();
  source_.errors["acl"] = ErrorCode::Unauthorized;
  EXPECT_EQ(import(), Names{"acl"});
  EXPECT_FALSE(allows(nullptr, "s3:ListBucket", ""));
}

TEST_F(ImportedSettings, keep_an_escaped_deny_of_a_withheld_policy) {
  set_policy({kPublicRead, R"({"Effect":"\u0044eny","Principal":"*","Action":"s3:GetObject",)"
                           R"("Resource":"arn:aws:s3:::old/secret"})"});
  source_.errors["publicAccessBlock"] = ErrorCode::Unauthorized;
  import();
  EXPECT_TRUE(document("policy").value);
}

TEST_F(ImportedSettings, keep_every_condition_of_a_lifecycle_rule) {
  source_.identifies_as_minio = true;
  const std::string expiration = "<Expiration><Days>3</Days></Expiration>";
  const auto rules = import_rules(
      rule("<Filter><Tag><Key>k</Key></Tag></Filter><Prefix>a/</Prefix>" + expiration) +
          rule("<Filter>logs/</Filter>" + expiration) +
          rule("<Filter><Suffix>.tmp</Suffix></Filter>" + expiration) +
          rule("<Filter/><Except>keep/</Except>" + expiration),
      3);
  ASSERT_EQ(rules.size(), 1U);
  EXPECT_EQ(rules[0].filter.prefix, "a/");
  EXPECT_EQ(rules[0].filter.tags, Names{"k="});
}

TEST_F(ImportedSettings, never_delete_more_or_earlier_than_the_source) {
  const auto limit = [](std::string_view prefix, int versions) {
    return rule(fmt::format(
        "<Filter><Prefix>{}</Prefix></Filter><NoncurrentVersionExpiration>"
        "<NewerNoncurrentVersions>{}</NewerNoncurrentVersions></NoncurrentVersionExpiration>",
        prefix, versions));
  };
  source_.identifies_as_minio = true;
  auto rules = import_rules(limit("a/", 400) + limit("a/b/", 2) + limit("c/", 2), 2);
  ASSERT_EQ(rules.size(), 1U);
  EXPECT_EQ(rules[0].filter.prefix, "c/");
  EXPECT_EQ(rules[0].noncurrent_expiration, (lifecycle::Step{.days = 1U, .newer_versions = 2U}));

  for (const bool is_minio : {true, false}) {
    source_.identifies_as_minio = is_minio;
    rules = import_rules(
        rule(fmt::format("<Filter/><Transition><Days>1</Days><StorageClass>{}</StorageClass>"
                         "</Transition><Expiration><Days>9</Days></Expiration>",
                         is_minio ? "STANDARD_IA" : "GLACIER")),
        1);
    ASSERT_EQ(rules.size(), 1U);
    EXPECT_EQ(rules[0].expiration, lifecycle::Step{.days = 9U});
    EXPECT_TRUE(rules[0].transitions.empty());
  }
}

TEST_F(ImportedSettings, omit_a_version_limit_that_minio_may_ignore) {
  source_.identifies_as_minio = true;
  for (const char* filter : {"<Tag><Key>k</Key><Value>v</Value></Tag>",
                             "<ObjectSizeGreaterThan>1</ObjectSizeGreaterThan>"}) {
    const std::string content = fmt::format(
        "<Filter>{}</Filter><NoncurrentVersionExpiration>"
        "<NewerNoncurrentVersions>2</NewerNoncurrentVersions></NoncurrentVersionExpiration>",
        filter);
    EXPECT_TRUE(import_rules(rule(content), 1).empty()) << filter;
  }
}

}  // namespace
}  // namespace predastore::copy
