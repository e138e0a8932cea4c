// Commands end at a time of the log: what a node that stood still proposes late does nothing.
#include "meta/state/log_clock.h"
#include "meta/testing/meta_fixture.h"
#include "meta/testing/raw_machine.h"

namespace predastore::meta {
namespace {

pb::Proposal make_bucket_proposal(std::uint64_t session, std::uint64_t number,
                                  std::uint64_t apply_until_ms) {
  pb::Proposal proposal;
  proposal.set_session(session);
  proposal.set_number(number);
  proposal.set_apply_until_ms(apply_until_ms);
  proposal.mutable_command()->set_version(kCommandVersion);
  pb::Bucket* bucket = proposal.mutable_command()->mutable_create_bucket()->mutable_bucket();
  bucket->set_name("b" + std::to_string(number));
  bucket->set_incarnation(number);
  bucket->set_data_shards(2);
  bucket->set_parity_shards(1);
  return proposal;
}

pb::EntryAnswer apply_at(RawMachine& raw, std::uint64_t log_time_ms, pb::Proposal proposal) {
  pb::Entry entry;
  entry.set_version(kEntryVersion);
  entry.set_log_time_ms(log_time_ms);
  *entry.add_proposals() = std::move(proposal);
  pb::EntryAnswer answer;
  EXPECT_TRUE(answer.ParseFromString(raw.apply(entry).value()));
  return answer;
}

TEST(LateProposals, are_refused_and_may_be_tried_anew_and_an_answer_once_given_stays) {
  RawMachine raw;
  raw.initialise();
  const std::uint64_t session = raw.open_session();
  const auto in_time = apply_at(raw, 1000, make_bucket_proposal(session, 1, 1000));
  EXPECT_EQ(in_time.answers(0).code(), 0U);
  EXPECT_EQ(in_time.log_time_ms(), 1000U);
  const auto late = apply_at(raw, 1002, make_bucket_proposal(session, 2, 1001));
  EXPECT_TRUE(late.answers(0).is_late());
  EXPECT_EQ(late.answers(0).code(), static_cast<std::uint32_t>(ErrorCode::Unavailable) + 1);
  // The first one again: it was executed, whenever it is asked about.
  const auto again = apply_at(raw, 9000, make_bucket_proposal(session, 1, 1000));
  EXPECT_EQ(again.answers(0).SerializeAsString(), in_time.answers(0).SerializeAsString());
  // A leader whose clock is behind does not turn the log's time back.
  const auto behind = apply_at(raw, 10, make_bucket_proposal(session, 2, 1001));
  EXPECT_TRUE(behind.answers(0).is_late());
  EXPECT_EQ(behind.log_time_ms(), 9000U);
  EXPECT_EQ(apply_at(raw, 9001, make_bucket_proposal(session, 2, 9001)).answers(0).code(), 0U);
}

TEST(LateProposals, the_logs_time_is_counted_on_from_what_is_known) {
  const Instant start{1h};
  LogClock clock;
  EXPECT_EQ(clock.at(start), 0U);
  clock.hear(5000, start, start + 100ms);  // stamped within these 100 ms
  EXPECT_EQ(clock.at(start + 1s), 6000U);
  clock.hear(6950, start + 2s, start + 2s + 10ms);  // it is a little behind, not ahead
  EXPECT_EQ(clock.at(start + 3s), 7950U);
  clock.hear(7960, start + 3s, start + 4s);  // a slow answer says nothing new
  EXPECT_EQ(clock.at(start + 5s), 9950U);
  clock.hear(20'000, start + 5s, start + 5s + 1ms);  // this node had stood still, clock and all
  EXPECT_EQ(clock.at(start + 5s + 1ms), 20'000U);
}

// Otherwise the log time would jump when it becomes the leader, and make all proposals late.
TEST(LateProposals, a_replica_that_started_before_the_leader_adopts_its_log_time) {
  RawMachine raw;
  raw.initialise();
  pb::Command raise;
  raise.mutable_raise_feature_level()->set_from(1);
  raise.mutable_raise_feature_level()->set_to(2);
  ASSERT_EQ(raw.apply(raise).code(), 0U);
  const std::uint64_t session = raw.open_session();
  Clock& clock = raw.env().clock;
  raw.run(sleep_for(clock, 50ms));
  const Instant before = clock.now();
  apply_at(raw, 5, make_bucket_proposal(session, 1, 0));
  const std::uint64_t log_time_ms = raw.machine().log_time_ms();
  EXPECT_GE(log_time_ms, 5U);
  EXPECT_LE(log_time_ms, 5 + static_cast<std::uint64_t>((clock.now() - before) / 1ms));
}

class ClientCommands : public MetaTest {
 protected:
  Result<ObjectRecord> put_for(std::function<bool()> is_wanted) {
    PutObject command = objects_.put("b", "key", 2500, context());
    WriteDeadline deadline{soon(), std::move(is_wanted)};
    return run(service().put_object(std::move(command), std::move(deadline)));
  }
  pb::Entry last_entry() {
    pb::Entry entry;
    EXPECT_TRUE(entry.ParseFromString(meta_->replica().log.back().command));
    return entry;
  }
};

TEST_F(ClientCommands, every_try_carries_its_end) {
  ASSERT_TRUE(put("key"));
  const pb::Entry entry = last_entry();
  const std::uint64_t until = entry.proposals(0).apply_until_ms();
  EXPECT_GT(entry.log_time_ms(), 0U);
  EXPECT_GE(until, entry.log_time_ms());
  EXPECT_LE(until, entry.log_time_ms() + 60'000);
}

TEST_F(ClientCommands, below_the_second_level_the_log_knows_no_time) {
  EXPECT_EQ(RawMachine{}.machine().log_time_ms(), 0U);
}

TEST_F(ClientCommands, of_a_client_that_is_gone_are_not_proposed) {
  ASSERT_TRUE(put("key"));
  const std::size_t entries = meta_->replica().log.size();
  const ObjectRecord before = get("key")->record;
  EXPECT_EQ(code_of(put_for([] { return false; })), ErrorCode::Unavailable);
  EXPECT_EQ(meta_->replica().log.size(), entries);
  EXPECT_EQ(get("key")->record, before);
}

TEST_F(ClientCommands, are_not_tried_again_when_the_client_goes_while_there_is_no_leader) {
  meta_->replica().refuse_next = 1;
  int asked = 0;
  EXPECT_EQ(code_of(put_for([&asked] { return ++asked == 1; })), ErrorCode::Unavailable);
  EXPECT_EQ(asked, 2);
  EXPECT_EQ(code_of(get("key")), ErrorCode::NotFound);
  // What may have been executed is not called undone.
  meta_->replica().lose_answers = 1;
  asked = 0;
  EXPECT_EQ(code_of(put_for([&asked] { return ++asked == 1; })), ErrorCode::TimedOut);
  EXPECT_TRUE(get("key"));
}

}  // namespace
}  // namespace predastore::meta
