#include "kms/key_catalog.h"

#include <gtest/gtest.h>

#include <set>

#include "meta/testing/meta_fixture.h"

namespace predastore::kms {
namespace {

class KeyCatalogTest : public meta::MetaTest {
 protected:
  KeyCatalogTest() { add_version(); }

  void add_version() {
    const KeyCatalog::Change append = [](MasterKey& key) -> Result<void> {
      key.versions.push_back({static_cast<std::uint32_t>(key.versions.size() + 1)});
      return {};
    };
    EXPECT_TRUE(run(catalog_.change_key("default", append, soon())).has_value());
  }
  static BucketKey bucket_key(std::uint64_t incarnation, std::uint32_t version) {
    const std::string id = bucket_key_slot(Incarnation{incarnation}, "default") + "00";
    return {id, "b", incarnation, "default", version, "AAAA"};
  }
  Result<void> put_key(const BucketKey& key, const std::optional<BucketKey>& replaced = {}) {
    return run(catalog_.put_bucket_key(key, replaced, soon()));
  }

  KeyCatalog catalog_{service()};
};

TEST_F(KeyCatalogTest, the_first_bucket_key_of_a_slot_wins) {
  BucketKey key = bucket_key(~std::uint64_t{0}, 1);
  const std::string first_id = key.id;
  EXPECT_TRUE(put_key(key).has_value());
  key.id.back() = '1';
  EXPECT_EQ(code_of(put_key(key)), ErrorCode::Conflict);
  const BucketKey stored = run(catalog_.find_bucket_key(key.id, soon())).value().value();
  EXPECT_EQ(stored.id, first_id);
  EXPECT_EQ(stored.incarnation, key.incarnation);
}

TEST_F(KeyCatalogTest, a_bucket_key_is_stored_only_under_the_current_version) {
  EXPECT_TRUE(put_key(bucket_key(1, 1)).has_value());
  add_version();
  EXPECT_EQ(code_of(put_key(bucket_key(2, 1))), ErrorCode::Conflict);
  EXPECT_TRUE(put_key(bucket_key(1, 2), bucket_key(1, 1)).has_value());
  EXPECT_EQ(code_of(put_key(bucket_key(1, 2), bucket_key(1, 1))), ErrorCode::Conflict);
}

TEST_F(KeyCatalogTest, apply_rejects_a_change_whose_guard_is_stale) {
  meta::SettingChange change{"guarded", std::nullopt, "value"};
  change.guard.emplace("guard", "old");
  EXPECT_EQ(code_of(run(service().change_setting(change, soon()))), ErrorCode::Conflict);
  EXPECT_TRUE(run(service().put_setting("guard", "new", soon())).has_value());
  EXPECT_EQ(code_of(run(service().change_setting(change, soon()))), ErrorCode::Conflict);
  change.guard.emplace("guard", "new");
  EXPECT_TRUE(run(service().change_setting(change, soon())).has_value());
}

TEST_F(KeyCatalogTest, pages_list_every_bucket_key_once) {
  for (std::uint64_t i = 1; i <= 7; ++i) EXPECT_TRUE(put_key(bucket_key(i, 1)).has_value());
  std::multiset<std::uint64_t> listed;
  BucketKeyPage page;
  do {
    page = run(catalog_.list_bucket_keys(page.next, 3, soon())).value();
    for (const BucketKey& key : page.keys) listed.insert(key.incarnation);
  } while (!page.next.empty());
  EXPECT_EQ(listed, (std::multiset<std::uint64_t>{1, 2, 3, 4, 5, 6, 7}));
  EXPECT_EQ(run(catalog_.count_bucket_keys(soon())).value().at({"default", 1}), 7U);
}

}  // namespace
}  // namespace predastore::kms
