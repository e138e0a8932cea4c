#include "replication/push/decisions.h"

#include <gtest/gtest.h>

#include <array>
#include <map>
#include <string>

namespace predastore::push {
namespace {

// By intent, without and with --overwrite: Proceed, leave (-), or needs Consent.
TEST(PushDecisions, other_data_is_never_deleted_and_replaced_only_with_consent) {
  const std::map<Occupant, std::string> table{
      {Occupant::none, "PP -- -- -- "},
      {Occupant::own_replica, "PP PP PP P- "},
      {Occupant::replica_of_other_key, "-- -- -- -- "},
      {Occupant::replica_of_other_bucket, "CP -P -- -- "},
      {Occupant::unlabeled_version, "PP PP -- -- "},
      {Occupant::unlabeled_object, "CP CP -- -- "},
      {Occupant::bare_folder, "PP -- -- -- "},
      {Occupant::other_data, "CP -- -- -- "},
  };
  for (const auto& [occupant, expected] : table) {
    std::string verdicts;
    for (const Intent intent : {Intent::write, Intent::remove, Intent::remove_for_deleted_bucket,
                                Intent::remove_misnamed}) {
      for (const Consent consent : {Consent::none, Consent::overwrite})
        verdicts += "P-C"[static_cast<int>(decide_change(intent, occupant, consent))];
      verdicts += ' ';
    }
    EXPECT_EQ(verdicts, expected) << static_cast<int>(occupant);
  }
}

TEST(PushDecisions, only_a_probe_lets_a_sender_start) {
  using enum SenderState;
  // After: probe passed, objected, failed; write failed; outage ended.
  const std::map<SenderState, std::array<SenderState, 5>> table{
      {unchecked, {sending, unchecked, unreachable, rejected, unchecked}},
      {sending, {sending, unchecked, unreachable, rejected, sending}},
      {unreachable, {sending, unchecked, unreachable, rejected, unchecked}},
      {rejected, {retrying, rejected, unreachable, rejected, unchecked}},
      {retrying, {retrying, rejected, unreachable, rejected, sending}},
      {stopped, {stopped, stopped, stopped, stopped, stopped}},
  };
  for (const auto& [state, next] : table) {
    for (std::size_t event = 0; event < next.size(); ++event)
      EXPECT_EQ(next_state(state, static_cast<SenderEvent>(event)), next[event]) << event;
  }
}

}  // namespace
}  // namespace predastore::push
