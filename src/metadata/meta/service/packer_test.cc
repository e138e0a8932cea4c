#include "meta/service/packer.h"

#include <gtest/gtest.h>

#include "env/host.h"

namespace predastore::meta {
namespace {

// A leader that commits an entry only when the test allows it.
class PackerTest : public ::testing::Test, public raft::Replica {
 public:
  Task<void> run() override { co_return; }
  Task<void> stop() override { co_return; }
  Task<Result<std::uint64_t>> read_barrier(Instant) override { co_return 0; }
  raft::ReplicaStatus status() const override { return {}; }
  Task<Result<std::string>> propose(std::string command, Instant) override {
    pb::Entry entry;
    EXPECT_TRUE(entry.ParseFromString(command));
    EXPECT_TRUE(entry.SerializeAsString() == command);
    EXPECT_EQ(entry.log_time_ms(), 77U);
    sizes_.push_back(entry.proposals_size());
    for (const std::size_t index = sizes_.size(); committed_ < index;) co_await changed_.wait();
    pb::EntryAnswer answers;
    for (const auto& proposal : entry.proposals())
      answers.add_answers()->set_session(proposal.number());
    co_return answers.SerializeAsString();
  }

 protected:
  void TearDown() override {
    commit(1000);
    EXPECT_EQ(tasks_.running(), 0U);
  }
  static PackerOptions options() {
    PackerOptions options;
    options.log_time_ms = [] { return 77; };
    return options;
  }
  void submit(int count, std::size_t size_bytes = 10) {
    for (int i = 0; i < count; ++i) {
      tasks_.spawn(expect_answer(++last_number_, size_bytes));
      host_.loop.io().poll();
    }
  }
  Task<void> expect_answer(std::uint64_t number, std::size_t size_bytes) {
    pb::Proposal proposal;
    proposal.set_number(number);
    proposal.mutable_command()->mutable_cause()->set_user_agent(std::string(size_bytes, 'a'));
    Buffer bytes = Buffer::take(proposal.SerializeAsString());
    const ProposeOutcome outcome = co_await packer_.submit(std::move(bytes), kNever);
    EXPECT_EQ(outcome.answer.session(), number);
  }
  void commit(std::size_t index) {
    committed_ = index;
    changed_.notify_all();
    host_.loop.io().poll();
  }

  ProductionHost host_{1};
  Signal changed_{host_.loop.clock()};
  TaskGroup tasks_{host_.loop.executor(), host_.loop.clock()};
  Packer packer_{host_.environment(), *this, options()};
  std::vector<int> sizes_;  // of the proposed entries
  std::size_t committed_ = 0;
  std::uint64_t last_number_ = 0;
};

TEST_F(PackerTest, few_proposals_of_any_size_do_not_wait) {
  for (const std::size_t size_bytes : {0U, 200U, 20'000U, 3'000'000U}) submit(1, size_bytes);
  EXPECT_EQ(sizes_, (std::vector{1, 1, 1, 1}));
}

TEST_F(PackerTest, behind_a_large_entry_proposals_wait_for_more_or_for_its_commit) {
  submit(24);
  commit(4);
  submit(11);
  EXPECT_EQ(sizes_, (std::vector{1, 1, 1, 1, 20, 10}));
  commit(6);
  EXPECT_EQ(sizes_, (std::vector{1, 1, 1, 1, 20, 10, 1}));
}

TEST_F(PackerTest, a_full_entry_does_not_wait) {
  submit(24);
  commit(4);
  submit(1, options().entry_bytes_max);
  EXPECT_EQ(sizes_, (std::vector{1, 1, 1, 1, 20, 1}));
}

}  // namespace
}  // namespace predastore::meta
