// Costs that only a real store shows.
#include <gtest/gtest.h>

#include <filesystem>

#include "kv/rows_read.h"
#include "meta/queries/queries.h"
#include "meta/testing/disk_replica.h"
#include "meta/testing/raw_machine.h"

namespace predastore::meta {
namespace {

class StateCosts : public ::testing::Test {
 protected:
  StateCosts() : base_(std::filesystem::temp_directory_path() / "predastore-costs-XXXXXX") {
    EXPECT_NE(::mkdtemp(base_.data()), nullptr);
    raw_ = std::make_unique<RawMachine>(base_ + "/state");
    pb::Command command = initialise_three();
    command.mutable_initialise()->mutable_limits()->set_inline_max_bytes(4096);
    for (pb::Node& node : *command.mutable_initialise()->mutable_nodes()) node.set_is_voter(true);
    EXPECT_EQ(raw_->apply(command).code(), 0U);
    BucketRecord bucket;
    bucket.name = "b";
    bucket.rs = {2, 1};
    bucket.incarnation = kIncarnation;
    *command.mutable_create_bucket()->mutable_bucket() = to_message(bucket);
    EXPECT_EQ(raw_->apply(command, raw_->open_session(), 1).code(), 0U);
  }
  ~StateCosts() override {
    raw_.reset();
    std::filesystem::remove_all(base_);
  }

  pb::QueryAnswer fetch(pb::Query query) {
    query.set_version(kQueryVersion);
    pb::QueryAnswer answer;
    EXPECT_TRUE(answer.ParseFromString(
        raw_->run(raw_->machine().query(query.SerializeAsString())).value()));
    EXPECT_EQ(answer.code(), 0U) << answer.detail();
    return answer;
  }
  void add_tombstones(kv::Family family, const std::string& prefix) {
    kv::Batch batch;
    for (int i = 0; i < 1000; ++i) batch.erase(family, prefix + std::to_string(i));
    ASSERT_TRUE(raw_->machine().store().write(batch));
  }
  static std::uint64_t count_rows(const auto& work) {
    const std::uint64_t before = kv::rows_read().metadata;
    work();
    return kv::rows_read().metadata - before;
  }

  static constexpr Incarnation kIncarnation{7};
  std::string base_;
  std::unique_ptr<RawMachine> raw_;
};

TEST_F(StateCosts, listings_step_over_no_tombstones_of_other_prefixes) {
  add_tombstones(kObjects, keys::object_prefix(kIncarnation, "deleted/"));
  pb::Query query;
  const auto rows_of = [&](auto* listing, const char* prefix) {
    listing->set_bucket("b");
    listing->set_prefix(prefix);
    listing->set_max_entries(10);
    return count_rows([&] { fetch(query); });
  };
  EXPECT_GE(rows_of(query.mutable_list_objects(), "deleted/"), 1000U);
  EXPECT_LT(rows_of(query.mutable_list_objects(), "another/"), 20U);
  EXPECT_LT(rows_of(query.mutable_list_versions(), "another/"), 20U);
}

TEST_F(StateCosts, a_release_steps_over_no_tombstones_of_other_objects) {
  add_tombstones(kRepair, "repaired");
  StateCache cache;
  StateView view{raw_->machine().store()};
  State state{view, cache};
  EXPECT_EQ(count_rows([&] { return state.chunk_keys(kRepair, ObjectId{}, 10); }), 1U);
}

TEST_F(StateCosts, a_cursor_moves_between_ranges_in_tables_and_in_unwritten_changes) {
  StateView view{raw_->machine().store()};
  for (int i = 1000; i < 4000; ++i) {
    view.put(kParts, std::to_string(i), std::string(100, 'v'));
    if (i % 700 != 0) continue;
    ASSERT_TRUE(raw_->machine().store().write(view.take_changes()));
    raw_->flush();
  }
  Cursor cursor{view, kParts, "0"};
  for (const char* prefix : {"10", "35", "21", "11", "10", "39", "28"}) {
    int count = 0;
    for (cursor.seek_within(prefix, {}); cursor.valid(); cursor.next()) ++count;
    EXPECT_EQ(count, 100) << prefix;
  }
}

TEST_F(StateCosts, inline_objects_stop_at_their_budget) {
  const auto limit_with_budget = [this](std::uint64_t bytes) {
    raw_->machine().set_inline_budget(bytes);
    raw_->flush();
    pb::Query query;
    query.mutable_write_context()->set_bucket("b");
    return fetch(query).write_context().inline_max_bytes();
  };
  EXPECT_EQ(limit_with_budget(100'000), 4096U);
  kv::Batch batch;
  for (int i = 0; i < 30; ++i) batch.put(kInline, std::to_string(i), std::string(4096, 'v'));
  ASSERT_TRUE(raw_->machine().store().write(batch));
  EXPECT_EQ(limit_with_budget(100'000), 0U);
  EXPECT_EQ(limit_with_budget(200'000), 4096U);
}

}  // namespace
}  // namespace predastore::meta
