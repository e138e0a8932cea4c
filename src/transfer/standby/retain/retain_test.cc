#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "base/reason.h"
#include "copy/control.h"
#include "meta/client/requests.h"
#include "meta/state/attribute_history.h"
#include "meta/state/position.h"
#include "meta/state/records.h"
#include "meta/testing/versions_fixture.h"
#include "standby/retain/expiry.h"
#include "standby/retain/restore.h"
#include "standby/retain/retained_bucket.h"
#include "standby/retain/rewind.h"
#include "standby/store.h"

namespace predastore::standby {
namespace {

// A version's ETag is the time at which it appeared.
class Retained : public meta::VersionsFixture {
 protected:
  static constexpr std::int64_t kKeepMs = 1000;

  Retained() { run(meta::begin_standby(&meta_, bucket(), kNever)).value(); }

  BucketRecord bucket() { return run(meta_.get_bucket("b", kNever)).value(); }
  meta::WriteDeadline as_follower() { return copy::import_deadline(bucket(), kNever); }
  void enable_versioning() {
    run(meta_.set_versioning("b", Versioning::enabled, as_follower())).value();
  }
  meta::PutObject version(const std::string& key, std::int64_t time_ms,
                          const std::string& id = "null") {
    meta::PutObject command = objects_.put("b", key, 100, context());
    command.record.version_id = id;
    command.record.position = meta::position::make(time_ms);
    command.record.etag = std::to_string(time_ms);
    command.record.last_modified_ms = time_ms;
    command.record.appeared_ms = time_ms;
    return command;
  }
  Result<ObjectRecord> copy(const meta::PutObject& command) {
    return run(meta_.import_version(command, as_follower()));
  }
  void write(const std::string& key, std::int64_t time_ms, const std::string& id = "null") {
    copy(version(key, time_ms, id)).value();
  }
  void write_marker(const std::string& key, std::int64_t time_ms, const std::string& id) {
    meta::PutObject command = version(key, time_ms, id);
    command.record.is_delete_marker = true;
    command.record.size_bytes = 0;
    command.record.parts.clear();
    copy(command).value();
  }
  void remove(const std::string& key, std::int64_t time_ms, const std::string& id = "null") {
    const std::vector<meta::VersionToDelete> entries{{key, id, {}, false, time_ms}};
    EXPECT_FALSE(run(meta_.delete_versions("b", entries, as_follower())).value().at(0).error);
  }
  std::string live() {
    std::string text;
    for (const meta::ListedVersion& each : list().versions)
      text += (each.is_latest ? " " + each.key + "=" : ",") + each.record.etag;
    return text;
  }
  meta::RetainedSummary summary() {
    const auto found = run(meta::fetch_retained_summaries(&meta_, "b", kNever)).value();
    return found.empty() ? meta::RetainedSummary{} : found.front();
  }
  std::uint64_t garbage() { return run(meta_.cluster_state(kNever))->garbage_pending; }

  Result<void> rewind(std::int64_t to_ms) { return run(rewind_bucket(&rewind_, bucket(), to_ms)); }
  void end() { run(meta::end_standby(&meta_, bucket(), kKeepMs, kNever)).value(); }
  void set_complete(std::int64_t time_ms, std::int64_t cluster_ms = 0) {
    Store store{meta_};
    const Store::SpecChange change = [](std::optional<Spec>& spec) {
      spec = Spec{.keep_deleted_ms = kKeepMs};
      return Result<void>{};
    };
    run(store.change_spec(change, kNever)).value();
    const Store::Buckets progress{{"b", {.complete_until_ms = time_ms}}};
    run(store.save(progress, State{.complete_until_ms = cluster_ms}, kNever)).value();
  }
  std::uint64_t expire(bool is_purge = false) {
    run(meta_.submit(meta::pb::KeepAlive{}, kNever)).value();
    return run(expire_page(&rewind_.clock, &meta_, "b", is_purge, "")).value().versions;
  }
  Result<std::uint64_t> restore(RestoreRequest request) {
    request.selection.bucket = "b";
    std::uint64_t count = 0;
    do {
      PREDA_TRY(const auto page, run(restore_retained(&rewind_.clock, &meta_, request)));
      count += page.objects;
      request.selection.token = page.token;
    } while (!request.selection.token.empty());
    return count;
  }

  Result<void> follow(const std::string& key, const AttributeState& state) {
    meta::pb::FollowAttributes command;
    command.set_bucket("b");
    command.set_key(key);
    command.mutable_state()->set_from_ms(state.from_ms);
    command.mutable_state()->set_tagging(state.tagging);
    *command.mutable_state()->mutable_lock() = meta::to_message(state.lock);
    return run(meta_.submit(command, as_follower()));
  }
  std::string attributes(const std::string& key) {
    const AttributeState state = meta::attributes_of(get(key).value().record);
    return state.tagging + (state.lock.legal_hold == LegalHold::on ? " held" : "");
  }
  void trim(std::int64_t complete_ms) {
    set_complete(complete_ms);
    const std::vector summaries{summary()};
    run(trim_changes(&rewind_.clock, &meta_, &summaries)).value();
  }

  RewindContext rewind_{host_.loop.clock(), meta_};
};

TEST_F(Retained, clients_and_imports_cannot_change_a_standby_bucket) {
  constexpr Reason kClosed = Reason::bucket_standby;
  EXPECT_EQ(reason_of(put("k")), kClosed);
  EXPECT_EQ(reason_of(run(meta_.delete_bucket("b", kNever))), kClosed);
  EXPECT_EQ(reason_of(set_versioning(Versioning::enabled)), kClosed);
  EXPECT_EQ(reason_of(run(meta_.set_bucket_document({"b", "policy", "x", {}}, kNever))), kClosed);
  EXPECT_EQ(reason_of(run(meta_.set_bucket_encryption("b", {}, kNever))), kClosed);
  EXPECT_EQ(reason_of(run(meta_.abort_upload("b", "k", "id", kNever))), kClosed);
  EXPECT_EQ(reason_of(run(meta_.set_bucket_options({"b", {}, {}, 1}, kNever))), kClosed);
  EXPECT_TRUE(run(meta_.set_bucket_options({"b", Compression::lz4, {}, {}}, kNever)));
  meta::pb::EndImport end_import;
  end_import.set_bucket("b");
  end_import.set_progress("ended");
  EXPECT_EQ(reason_of(run(meta_.submit(end_import, as_follower()))), kClosed);

  const meta::WriteDeadline lost_worker = as_follower();
  end();
  EXPECT_EQ(reason_of(run(meta_.import_version(version("k", 1), lost_worker))),
            Reason::import_fenced);
  put("k").value();
  EXPECT_FALSE(run(meta::begin_standby(&meta_, bucket(), kNever)));
}

TEST_F(Retained, a_repair_releases_the_old_data_only_for_the_same_digests) {
  const auto with_digest = [this](char digit, bool is_repair) {
    meta::PutObject command = version("k", 1);
    command.record.parts.at(0).etag_md5.assign(16, digit);
    if (is_repair) command.precondition.if_match = command.record.etag;
    return command;
  };
  copy(with_digest('a', false)).value();
  copy(with_digest('b', true)).value();
  EXPECT_EQ(summary().versions, 1U);
  EXPECT_EQ(garbage(), 0U);
  copy(with_digest('b', true)).value();
  EXPECT_EQ(summary().versions, 1U);
  EXPECT_EQ(garbage(), 1U);
}

TEST_F(Retained, documents_change_together_and_only_within_their_fences) {
  const auto store = [this](const meta::StandbyDocuments& documents) {
    return run(meta::put_standby_documents(&meta_, documents, kNever));
  };
  store({.values = {{"standby/a/1", "old"}}, .starts_job = true}).value();
  const JobRecord job = run(meta_.jobs(kNever))->back();
  EXPECT_EQ(reason_of(store({.job = job.id, .claim = job.claim + 1})), Reason::import_fenced);
  EXPECT_EQ(reason_of(store({.expected = {{"standby/a/1", ""}}})), Reason::setting_changed);
  EXPECT_FALSE(store({.bucket = "b"}));
  EXPECT_FALSE(store({.values = {{"standby/a/1", "new"}, {"admin.by", "nodes"}}}));
  EXPECT_EQ(run(meta_.get_setting("standby/a/1", kNever)).value(), "old");
  store({.job = job.id, .claim = job.claim, .erased_prefixes = {"standby/a/"}}).value();
  EXPECT_FALSE(run(meta_.get_setting("standby/a/1", kNever)).value());
}

TEST_F(Retained, rewinds_in_any_order_reproduce_a_random_history) {
  std::mt19937 generator{59};
  std::map<std::int64_t, std::string> history;
  for (std::int64_t now = 1; now <= 150; ++now) {
    if (now == 30) enable_versioning();
    const std::string key(1 + generator() % 3, 'k');
    const std::string id = now < 30 || generator() % 3 == 0 ? "null" : "v" + std::to_string(now);
    const auto versions = list().versions;
    if (generator() % 5 < 2 && !versions.empty()) {
      const meta::ListedVersion& chosen = versions[generator() % versions.size()];
      remove(chosen.key, now, chosen.record.version_selector());
    } else if (now >= 30 && generator() % 3 == 0) {
      write_marker(key, now, id);
    } else {
      write(key, now, id);
    }
    history[now] = live();
  }
  const std::uint64_t retained_bytes = summary().bytes;
  const std::uint64_t live_bytes = usage().bytes();
  for (int round = 0; round < 40; ++round) {
    const auto to_ms = static_cast<std::int64_t>(1 + generator() % 150);
    rewind(to_ms).value();
    ASSERT_EQ(live(), history[to_ms]) << to_ms;
  }
  EXPECT_EQ(reason_of(copy(version("k", 151))), Reason::import_fenced);
  run(meta_.crash(0));
  run(end_rewind(&rewind_, bucket())).value();
  EXPECT_EQ(live(), history[150]);
  EXPECT_EQ(summary().bytes, retained_bytes);
  EXPECT_EQ(usage().bytes(), live_bytes);
  EXPECT_EQ(garbage(), 0U);
  EXPECT_TRUE(copy(version("k", 151)));
}

TEST_F(Retained, an_interrupted_rewind_can_be_repeated) {
  for (std::uint32_t i = 0; i <= kRetainedPageVersions; ++i) write(std::to_string(i), 10);
  const std::string before = live();
  for (std::uint32_t i = 0; i <= kRetainedPageVersions; ++i) write(std::to_string(i), 20);
  rewind_.step = [](std::uint64_t) -> Task<Result<void>> { co_return ErrorCode::Cancelled; };
  EXPECT_FALSE(rewind(15));
  EXPECT_TRUE(summary().is_rewinding);
  rewind_.step = nullptr;
  run(rewind_for_promotion(&rewind_, bucket(), 15)).value();
  EXPECT_EQ(live(), before);
}

TEST_F(Retained, an_interrupted_promotion_can_be_undone) {
  write("k", 10);
  write("k", 20);
  rewind_.step = [](std::uint64_t) -> Task<Result<void>> { co_return ErrorCode::Cancelled; };
  EXPECT_FALSE(run(rewind_for_promotion(&rewind_, bucket(), 15)));
  EXPECT_EQ(live(), "");
  rewind_.step = nullptr;
  run(end_rewind(&rewind_, bucket())).value();
  EXPECT_EQ(live(), " k=20");
}

TEST_F(Retained, a_backdated_replacement_cannot_precede_what_it_replaces) {
  write("k", 20);
  write("k", 5);
  rewind(10).value();
  EXPECT_EQ(live(), "");
  EXPECT_EQ(summary().versions, 2U);
}

TEST_F(Retained, a_promotion_reads_only_the_changes_after_the_complete_time) {
  enable_versioning();
  trim(1);
  const std::int64_t start_ms = summary().indexed_after_ms;
  const auto other_rows = meta_.stored_count(meta::kCompleted);
  for (int i = 0; i < 1100; ++i) write(std::to_string(i), start_ms + 1 + i % 3);
  EXPECT_EQ(meta_.stored_count(meta::kCompleted), other_rows + 1100);
  const std::string before = live();
  const std::int64_t complete_ms = start_ms + 3;
  write("new", complete_ms + 1);
  trim(complete_ms);
  EXPECT_EQ(meta_.stored_count(meta::kCompleted), other_rows + 1);
  write("0", complete_ms + 1);
  remove("1", complete_ms + 1);
  write_marker("10", complete_ms + 1, "m");
  follow("100", {complete_ms + 1, "a=late"}).value();

  RewindEffect effect;
  run(preview_rewind(&rewind_, bucket(), complete_ms, &effect)).value();
  EXPECT_EQ(effect, (RewindEffect{3, 200, 2, 1}));
  std::uint64_t read = 0;
  const auto succeed = []() -> Task<Result<void>> { co_return Result<void>{}; };
  rewind_.step = [&](std::uint64_t count) {
    read += count;
    return succeed();
  };
  run(rewind_for_promotion(&rewind_, bucket(), complete_ms)).value();
  EXPECT_EQ(read, 9U);  // four live versions, and then five retained ones
  EXPECT_EQ(live(), before);
  EXPECT_EQ(attributes("100"), "");
  end();
  EXPECT_EQ(restore({.selection = {.at_ms = complete_ms + 9}, .into = "later/"}).value(), 2U);
}

TEST_F(Retained, rewinds_return_tags_and_locks_and_a_promotion_keeps_later_holds) {
  enable_versioning();
  run(meta_.set_bucket_lock("b", {}, as_follower())).value();
  for (const char* key : {"deleted", "live"}) {
    write(key, 1);
    follow(key, {10, "a=1", {{}, LegalHold::on}}).value();
    for (std::int64_t now = 1000; now < 1050; ++now)
      follow(key, {now, "a=" + std::to_string(now)}).value();
  }
  EXPECT_EQ(get("live")->record.attribute_history.size(), meta::kAttributeStatesMax);
  remove("deleted", 2000);
  rewind(9).value();
  EXPECT_EQ(attributes("deleted") + attributes("live"), "");
  rewind(999).value();
  for (const char* key : {"deleted", "live"}) EXPECT_EQ(attributes(key), "a=1 held");
  EXPECT_EQ(reason_of(follow("live", {3000})), Reason::import_fenced);
  run(end_rewind(&rewind_, bucket())).value();
  EXPECT_EQ(attributes("live"), "a=1049");
  meta_.pass(kKeepMs);
  set_complete(kLatestMs);
  EXPECT_EQ(expire(), 1U) << "its hold is released again";

  follow("live", {3000, "a=late", {{}, LegalHold::on}}).value();
  run(rewind_for_promotion(&rewind_, bucket(), 2500)).value();
  EXPECT_EQ(attributes("live"), "a=1049 held");
}

TEST_F(Retained, versions_and_holds_that_a_rollback_of_the_source_has_lost_stay) {
  const auto set_divergence = [this](const char* time_ms) {
    meta::StandbyDocuments documents;
    documents.values.emplace_back(meta::kDivergedBeforeMs.key(), time_ms);
    run(meta::put_standby_documents(&meta_, documents, kNever)).value();
  };
  enable_versioning();
  run(meta_.set_bucket_lock("b", {}, as_follower())).value();
  for (const char* key : {"held", "removed", "replaced", "shared"}) write(key, 10);
  follow("held", {20, "", {{}, LegalHold::on}}).value();
  set_divergence("100");
  remove("removed", 100);
  write("replaced", 100);
  write("replaced", 110);
  follow("held", {120}).value();
  set_divergence("");
  remove("shared", 130);
  follow("held", {140}).value();

  meta_.pass(kKeepMs);
  set_complete(kLatestMs);
  EXPECT_EQ(expire(), 2U);
  EXPECT_EQ(summary().diverged, 2U);
  EXPECT_EQ(attributes("held"), " held");
}

TEST_F(Retained, versions_that_were_replaced_before_a_rollback_was_detected_stay) {
  for (const char* key : {"early", "late", "read ahead"}) write(key, 20);
  remove("early", 30);
  remove("late", 31);
  write("read ahead", 10);
  EXPECT_EQ(summary().diverged, 1U);
  RetainedBucket retained{rewind_.clock, meta_, bucket()};
  for (int attempt = 0; attempt < 2; ++attempt) run(retained.mark_diverged(30)).value();
  EXPECT_EQ(summary().diverged, 2U);
  meta_.pass(kKeepMs);
  set_complete(kLatestMs);
  EXPECT_EQ(expire(), 1U);
}

TEST_F(Retained, a_rewind_weakens_no_lock) {
  enable_versioning();
  run(meta_.set_bucket_lock("b", {}, as_follower())).value();
  const std::int64_t until_ms = meta_.time_ms + meta::kTestDayMs;
  const ObjectLock earlier{{RetentionMode::governance, until_ms}};
  const ObjectLock stricter{{RetentionMode::compliance, until_ms + 1000}, LegalHold::on};
  for (const char* key : {"extended", "lapsed"}) {
    write(key, 1);
    follow(key, {10, "", earlier}).value();
  }
  follow("extended", {20, "", stricter}).value();
  follow("lapsed", {20, "", {{RetentionMode::compliance, 30}}}).value();
  meta_.pass(kKeepMs);
  rewind(15).value();
  EXPECT_EQ(get("extended")->record.lock, stricter);
  EXPECT_EQ(get("lapsed")->record.lock, earlier);
}

TEST_F(Retained, a_rewind_ignores_the_history_of_an_earlier_standby) {
  write("returned", 1);
  remove("returned", 20);
  write("hidden", 20);
  rewind(10).value();
  rewind_.started_ms = meta_.time_ms + 1000;
  rewind(rewind_.started_ms).value();
  EXPECT_EQ(live(), " returned=1");
}

TEST_F(Retained, a_version_returns_below_one_that_took_its_position) {
  enable_versioning();
  const std::string id = meta::position::to_id(meta::position::make(1));
  write("k", 1, id);
  remove("k", 11, id);
  meta::PutObject second = version("k", 12);
  second.record.position = meta::position::make(1);
  copy(second).value();
  RetainedBucket retained{rewind_.clock, meta_, bucket()};
  meta::pb::ListRetained query;
  run(retained.move(run(retained.next_page(&query)).value(), "")).value();
  EXPECT_EQ(live(), " k=12,1");
  EXPECT_EQ(get("k", id)->record.etag, "1");
}

TEST_F(Retained, expiry_needs_both_the_safe_time_and_the_complete_time) {
  write("k", 10);
  write("k", 20);
  set_complete(kLatestMs);
  meta_.pass(kKeepMs - 1);
  EXPECT_EQ(expire(true), 0U);
  meta_.clock_error_ms = meta::kTestDayMs;
  EXPECT_EQ(expire(), 0U);
  meta_.clock_error_ms = 0;
  meta_.pass(1);
  set_complete(19 + kKeepMs);
  EXPECT_EQ(expire(), 0U);
  set_complete(kLatestMs, 19 + kKeepMs);
  EXPECT_EQ(expire(), 0U) << "the object may have moved to a bucket that lags";
  set_complete(20 + kKeepMs);
  EXPECT_EQ(expire(), 1U);
  EXPECT_EQ(garbage(), 1U);
  EXPECT_FALSE(rewind(19));
  EXPECT_TRUE(rewind(20));
  EXPECT_EQ(live(), " k=20");
}

TEST_F(Retained, apply_expires_nothing_while_rewound_or_after_a_metadata_restore) {
  write("k", 10);
  write("k", 20);
  meta_.pass(kKeepMs);
  set_complete(kLatestMs);
  RetainedBucket retained{rewind_.clock, meta_, bucket()};
  const auto all = list({.bucket = "b", .includes_retained = true}).versions;
  meta::pb::ExpiryTerms terms;
  terms.set_complete_until_ms(kLatestMs);
  rewind(25).value();
  run(retained.expire(all, terms)).value();
  run(end_rewind(&rewind_, bucket())).value();
  run(meta_.submit(meta::pb::Recover{}, kNever)).value();
  EXPECT_FALSE(run(retained.expire(all, terms)));
  EXPECT_EQ(expire(), 0U);
  EXPECT_EQ(garbage(), 0U);
  run(meta::put_standby_documents(&meta_, {.values = {{meta::kStandbyRestoredMs.key(), ""}}},
                                  kNever))
      .value();
  run(retained.expire(all, terms)).value();
  EXPECT_EQ(garbage(), 1U);
  EXPECT_EQ(live(), " k=20");
}

TEST_F(Retained, locks_delay_the_expiry_and_only_compliance_resists_a_purge) {
  enable_versioning();
  run(meta_.set_bucket_lock("b", {}, as_follower())).value();
  const std::int64_t until_ms = meta_.time_ms + meta::kTestDayMs;
  for (const ObjectLock& lock :
       {ObjectLock{{RetentionMode::compliance, until_ms}},
        ObjectLock{{RetentionMode::governance, until_ms}}, ObjectLock{{}, LegalHold::on}}) {
    meta::PutObject command = version("k", 1);
    command.record.lock = lock;
    copy(command).value();
    remove("k", 2);
  }
  end();
  meta_.pass(kKeepMs);
  EXPECT_EQ(expire(), 0U);
  EXPECT_EQ(expire(true), 2U);
  meta_.pass(meta::kTestDayMs);
  EXPECT_EQ(expire(), 1U);
}

TEST_F(Retained, versions_outlive_the_standby_and_then_leave_no_rows) {
  enable_versioning();
  write("k", 10);
  write_marker("k", 20, "m");
  rewind(5).value();
  meta_.pass(10 * kKeepMs);
  end();
  EXPECT_EQ(reason_of(run(meta_.delete_bucket("b", kNever))), Reason::versions_retained);
  EXPECT_EQ(reason_of(run(meta::begin_standby(&meta_, bucket(), kNever))),
            Reason::versions_retained);
  meta_.pass(kKeepMs - 1);
  EXPECT_EQ(expire(), 0U);
  run(meta_.submit(meta::pb::Recover{}, kNever)).value();
  meta_.pass(kKeepMs - 1);
  EXPECT_EQ(expire(), 0U);
  meta_.pass(1);
  EXPECT_EQ(expire(), 2U);
  EXPECT_EQ(meta_.stored_count(meta::kObjects) + meta_.stored_count(meta::kCompleted), 0U);
  EXPECT_TRUE(run(meta::fetch_retained_summaries(&meta_, "", kNever))->empty());
  EXPECT_TRUE(run(meta_.delete_bucket("b", kNever)));
}

TEST_F(Retained, a_restore_chooses_the_newest_version_across_pages_and_replaces_nothing) {
  for (std::int64_t now = 1; now <= 300; ++now) write("gone", now);
  remove("gone", 301);
  write("kept", 1);
  write("kept", 9);
  EXPECT_FALSE(restore({}));
  end();
  EXPECT_FALSE(restore({.selection = {.token = "\xFF"}}));
  EXPECT_EQ(restore({.into = std::string(1024, 'x')}).value(), 0U);
  EXPECT_EQ(restore({}).value(), 1U);
  EXPECT_EQ(restore({}).value(), 0U);
  EXPECT_EQ(restore({.selection = {.at_ms = 7}, .into = "old/"}).value(), 2U);
  EXPECT_EQ(live(), " gone=300 kept=9 old/gone=7 old/kept=1");
  EXPECT_EQ(get("gone")->record.last_modified_ms, meta_.time_ms);
  EXPECT_EQ(garbage(), 0U);
}

TEST_F(Retained, a_restore_spares_a_hidden_null_version) {
  write("k", 1);
  write("k", 2);
  enable_versioning();
  write_marker("k", 3, "m");
  end();
  set_versioning(Versioning::suspended).value();
  EXPECT_EQ(restore({}).value(), 0U);
  set_versioning(Versioning::enabled).value();
  EXPECT_EQ(restore({}).value(), 1U);
  EXPECT_EQ(live(), " k=1,3,2");
}

TEST_F(Retained, the_versions_of_a_former_owner_are_restored_only_on_demand) {
  write("k", 1);
  remove("k", 2);
  meta::pb::SetBucketOptions change;
  change.set_bucket("b");
  change.set_owner("another");
  run(meta_.submit(change, as_follower())).value();
  end();
  EXPECT_FALSE(restore({}));
  EXPECT_EQ(restore({.accepts_other_owner = true}).value(), 1U);
}

TEST_F(Retained, jobs_page_through_live_and_retained_versions) {
  const auto walk = [this] {
    std::string etags;
    for (meta::VersionQuery query{.bucket = "b", .max_entries = 1, .includes_retained = true};;) {
      const meta::VersionPage page = list(query);
      const meta::ListedVersion& each = page.versions.at(0);
      etags += run(meta_.get_listed("b", each.key, each.record.version_id, each.record.retained_id,
                                    0, kNever))
                   ->record.etag;
      if (!page.is_truncated) return etags;
      query.key_marker = page.next_key_marker;
      query.version_id_marker = page.next_version_id_marker;
    }
  };
  for (const std::int64_t now : {1, 2, 3}) write("a", now);
  write("b", 4);
  remove("b", 5);
  write("c", 6);
  EXPECT_EQ(walk(), "31246");
  enable_versioning();
  write("a", 7, "v");
  EXPECT_EQ(walk(), "731246");
  EXPECT_EQ(live(), " a=7,3 c=6");
  EXPECT_FALSE(get("b", meta::retained_marker(RetainedId{3})));
}

}  // namespace
}  // namespace predastore::standby
