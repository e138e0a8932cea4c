#include <algorithm>
#include <map>
#include <random>
#include <set>

#include "meta/testing/versions_fixture.h"

namespace predastore::meta {
namespace {

struct ModelVersion {
  std::string id;
  std::string etag;  // empty: a delete marker
  std::uint64_t size_bytes = 0;
  std::size_t part_count = 0;
  ObjectLock lock;
};

// Random commands against lists of versions, with wrong clocks, crashes and replay.
class MetaVersionModel : public VersionsFixture, public ::testing::WithParamInterface<unsigned> {
 protected:
  std::size_t draw(std::size_t count) { return random_() % count; }
  std::string draw_key() {
    static const std::vector<std::string> keys = {"a", "a/", "a/b", "a/c/d", "b", {"b\0c", 3}};
    return keys[draw(keys.size())];
  }
  ObjectLock draw_lock() {
    if (!has_locks_ || draw(3) != 0) return {};
    return {{draw(2) == 0 ? RetentionMode::governance : RetentionMode::compliance,
             meta_.time_ms + static_cast<std::int64_t>(draw(5000))},
            draw(6) == 0 ? LegalHold::on : LegalHold::unset};
  }

  void step() {
    switch (draw(16)) {
      case 0: return change_bucket();
      case 1: return meta_.pass(static_cast<std::int64_t>(draw(2000)));
      case 2:
        meta_.clock_error_ms = (static_cast<std::int64_t>(draw(3)) - 1) * 200 * kTestDayMs;
        return;
      case 3: return crash();
      case 4: return release_hold();
      case 5:
      case 6: return delete_key();
      case 7:
      case 8:
      case 9:
      case 10: return delete_version();
      default: return write();
    }
  }

  void change_bucket() {
    if (versioning_ == Versioning::enabled && GetParam() % 2 == 0 && draw(2) == 0) {
      enable_locks();
      has_locks_ = true;
      return;
    }
    const Versioning wanted = draw(2) == 0 ? Versioning::enabled : Versioning::suspended;
    const bool is_allowed = !has_locks_ || wanted == Versioning::enabled;
    ASSERT_EQ(set_versioning(wanted).has_value(), is_allowed);
    if (is_allowed) versioning_ = wanted;
  }

  void crash() {
    const std::string before = content_hash(meta_.machine().store()).value();
    run(meta_.crash(draw(20)));
    ASSERT_EQ(content_hash(meta_.machine().store()).value(), before);
    run(meta_.machine().flush()).value();
  }

  void write() {
    const std::string key = draw_key();
    const ObjectLock lock = draw_lock();
    const auto part_count = static_cast<std::uint16_t>(draw(4) == 0 ? 2 + draw(2) : 1);
    const ObjectRecord stored = part_count > 1 ? put_multipart(key, part_count, lock)
                                               : put(key, 1 + draw(900), lock).value();
    add(key, {stored.version_selector(), stored.etag, stored.size_bytes, part_count, lock});
  }

  void delete_key() {
    const std::string key = draw_key();
    const DeleteResult result = erase(key);
    ASSERT_FALSE(result.error);
    ASSERT_EQ(result.is_delete_marker, versioning_ != Versioning::never_enabled);
    if (result.is_delete_marker)
      add(key, {result.version_id, {}, 0, 0, {}});
    else
      model_[key].clear();
  }

  void add(const std::string& key, ModelVersion version) {
    ASSERT_EQ(version.id == "null", versioning_ != Versioning::enabled);
    ASSERT_TRUE(version.id == "null" || issued_ids_.insert(version.id).second);
    std::erase_if(model_[key], [&](const ModelVersion& old) { return old.id == version.id; });
    model_[key].insert(model_[key].begin(), std::move(version));
  }

  void delete_version() {
    const std::string key = draw_key();
    std::vector<ModelVersion>& versions = model_[key];
    if (versions.empty()) return;
    const auto chosen = versions.begin() + static_cast<std::ptrdiff_t>(draw(versions.size()));
    const bool bypasses = draw(2) == 0;
    const Retention& retention = chosen->lock.retention;
    const bool is_locked = chosen->lock.legal_hold == LegalHold::on ||
                           (retention.is_active_at(meta_.time_ms) &&
                            (retention.mode == RetentionMode::compliance || !bypasses));
    ASSERT_EQ(erase(key, chosen->id, bypasses).error.has_value(), is_locked);
    if (!is_locked) versions.erase(chosen);
  }

  void release_hold() {
    const std::string key = draw_key();
    for (ModelVersion& version : model_[key]) {
      if (version.lock.legal_hold != LegalHold::on) continue;
      run(meta_.set_object_lock({"b", key, version.id, {}, LegalHold::off, false}, kNever)).value();
      version.lock.legal_hold = LegalHold::off;
    }
  }

  void check_listing() {
    VersionQuery query{.bucket = "b",
                       .prefix = draw(2) == 0 ? "" : "a/",
                       .delimiter = draw(2) == 0 ? "" : "/",
                       .max_entries = static_cast<std::uint32_t>(1 + draw(5))};
    std::vector<std::string> expected;
    std::set<std::string> expected_prefixes;
    for (const auto& [key, versions] : model_) {
      if (!key.starts_with(query.prefix) || versions.empty()) continue;
      if (const auto slash = key.find('/', query.prefix.size());
          !query.delimiter.empty() && slash != std::string::npos) {
        expected_prefixes.insert(key.substr(0, slash + 1));
        continue;
      }
      for (const ModelVersion& version : versions)
        expected.push_back(key + version.id + version.etag +
                           (&version == versions.data() ? "*" : ""));
    }
    std::vector<std::string> listed;
    std::vector<std::string> prefixes;
    for (bool is_truncated = true; is_truncated;) {
      const VersionPage page = list(query);
      ASSERT_LE(page.versions.size() + page.common_prefixes.size(), query.max_entries);
      for (const auto& [key, record, is_latest] : page.versions)
        listed.push_back(key + record.version_selector() + record.etag + (is_latest ? "*" : ""));
      prefixes.insert(prefixes.end(), page.common_prefixes.begin(), page.common_prefixes.end());
      query.key_marker = page.next_key_marker;
      query.version_id_marker = page.next_version_id_marker;
      is_truncated = page.is_truncated;
    }
    ASSERT_EQ(listed, expected);
    ASSERT_EQ(prefixes, std::vector(expected_prefixes.begin(), expected_prefixes.end()));
  }

  void check_reads() {
    const std::string key = draw_key();
    const std::vector<ModelVersion>& versions = model_[key];
    const auto current = get(key);
    ASSERT_EQ(current ? current->record.etag : "", versions.empty() ? "" : versions[0].etag);
    for (const ModelVersion& version : versions) {
      const auto found = get(key, version.id);
      ASSERT_EQ(found ? found->record.etag : "", version.etag);
      ASSERT_EQ(found ? found->layouts.size() : 0, version.part_count);
      ASSERT_EQ(found ? found->record.lock : ObjectLock{}, version.lock);
    }
  }

  // Also checks that nothing leaks: every part is either owned or garbage.
  void check_usage() {
    BucketUse expected;
    std::size_t part_lists = 0;
    std::size_t owned_parts = 0;
    for (const auto& [key, versions] : model_) {
      for (const ModelVersion& version : versions) {
        const bool is_current = &version == versions.data();
        part_lists += version.part_count > 1 ? 1 : 0;
        owned_parts += version.part_count;
        ++(version.etag.empty() ? expected.delete_markers
           : is_current         ? expected.objects
                                : expected.noncurrent_versions);
        (is_current ? expected.object_bytes : expected.noncurrent_bytes) += version.size_bytes;
      }
    }
    const auto counts = [](const BucketUse& use) {
      return std::vector{use.objects,          use.object_bytes,   use.noncurrent_versions,
                         use.noncurrent_bytes, use.delete_markers, use.part_bytes};
    };
    ASSERT_EQ(counts(usage()), counts(expected));
    ASSERT_EQ(run(meta_.cluster_state(kNever))->object_count, expected.objects);
    ASSERT_EQ(run(meta_.list_objects({"b", {}, {}, {}}, kNever))->objects.size(), expected.objects);
    ASSERT_EQ(meta_.stored_count(kObjectParts), part_lists);
    ASSERT_EQ(meta_.stored_count(kLayouts), owned_parts + released_count());
  }

  std::size_t released_count() {
    const auto rows = meta_.machine().store().iterate(kGarbage);
    std::size_t count = 0;
    for (rows->seek("o"); rows->valid(); rows->next()) ++count;
    return count;
  }

  std::mt19937 random_{GetParam()};
  std::map<std::string, std::vector<ModelVersion>> model_;  // newest first
  std::set<std::string> issued_ids_;
  Versioning versioning_ = Versioning::never_enabled;
  bool has_locks_ = false;
};

TEST_P(MetaVersionModel, listings_reads_locks_and_usage_match_the_model) {
  for (int number = 0; number < 250 && !HasFatalFailure(); ++number) {
    SCOPED_TRACE(number);
    step();
    if (number % 4 != 0) continue;
    check_listing();
    check_reads();
    check_usage();
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, MetaVersionModel, ::testing::Range(0U, 6U));

}  // namespace
}  // namespace predastore::meta
