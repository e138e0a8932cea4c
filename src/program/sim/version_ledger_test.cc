// Each check of the ledger must be able to fail.
#include "sim/version_ledger.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/testing/wrong_clock.h"

namespace predastore::sim {
namespace {

class VersionLedgerTest : public ::testing::Test {
 protected:
  ObjectRecord put(const std::string& id, RetentionMode mode = RetentionMode::none) {
    ObjectRecord record;
    record.version_id = record.etag = id;
    record.lock.retention = {mode, (now() + 1h).time_since_epoch().count()};
    ledger_.acknowledge("key", record, now());
    clock_.pass(1s);
    return record;
  }
  void remove(const std::string& id, bool bypasses_governance) {
    ledger_.begin_delete(id, bypasses_governance);
    ledger_.see_absent(id);
    clock_.pass(1s);
  }
  WallTime now() const { return clock_.wall_now(); }
  void expect_violation(const char* text) {
    EXPECT_THAT(ledger_.violation().value_or(""), ::testing::HasSubstr(text));
  }

  cluster::WrongClock clock_;
  VersionLedger ledger_{clock_};
};

TEST_F(VersionLedgerTest, finds_a_repeated_id) {
  put("a");
  put("a");
  expect_violation("issued twice");
}

TEST_F(VersionLedgerTest, finds_a_lost_version) {
  put("a");
  ledger_.see_listing({}, now());
  expect_violation("was lost");
}

TEST_F(VersionLedgerTest, finds_an_altered_version) {
  ObjectRecord record = put("a", RetentionMode::compliance);
  record.lock = {};
  ledger_.see_present("key", record, now());
  expect_violation("was altered");
}

TEST_F(VersionLedgerTest, finds_a_deleted_version_that_is_back) {
  const ObjectRecord record = put("a");
  remove("a", false);
  ledger_.see_present("key", record, now());
  expect_violation("is back");
}

TEST_F(VersionLedgerTest, finds_versions_in_the_wrong_order) {
  const ObjectRecord older = put("a");
  const ObjectRecord newer = put("b");
  ledger_.see_listing({{"key", newer}, {"key", older}}, now());
  EXPECT_FALSE(ledger_.violation().has_value());
  ledger_.see_listing({{"key", older}, {"key", newer}}, now());
  expect_violation("after an older one");
}

TEST_F(VersionLedgerTest, finds_a_marker_that_no_client_requested) {
  ObjectRecord marker;
  marker.version_id = "m";
  marker.is_delete_marker = true;
  ledger_.see_listing({{"key", marker}}, now());
  expect_violation("expired early");
}

TEST_F(VersionLedgerTest, allows_a_deletion_only_after_the_retention_or_with_a_bypass) {
  put("ended", RetentionMode::compliance);
  clock_.pass(1h);
  remove("ended", false);
  put("bypassed", RetentionMode::governance);
  remove("bypassed", true);
  EXPECT_FALSE(ledger_.violation().has_value());
  put("locked", RetentionMode::compliance);
  remove("locked", true);
  expect_violation("while it was locked");
}

}  // namespace
}  // namespace predastore::sim
