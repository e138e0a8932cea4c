#include "importer/records.h"

#include <gtest/gtest.h>

namespace predastore::importer {
namespace {

TEST(RemovalBudget, ends_a_tenth_below_the_peak_and_does_not_return) {
  RemovalBudget budget;
  budget.renew({.versions = 1200, .gone = 200});
  EXPECT_EQ(budget.remaining, 100U);
  budget.renew({.versions = 940});
  EXPECT_EQ(budget.remaining, 40U);
  budget.renew({.versions = 899, .held = 1});
  EXPECT_EQ(budget.remaining, 0U);
  budget.renew({.versions = 5000, .held = 1000});
  EXPECT_EQ(budget.remaining, 0U);
}

TEST(RemovalBudget, follows_a_source_that_has_replaced_many_versions) {
  RemovalBudget budget;
  budget.renew({.versions = 1000});
  budget.renew({.versions = 1000, .held = 400});
  EXPECT_EQ(budget.remaining, 500U);
}

TEST(RemovalBudget, lets_a_small_bucket_lose_ten_versions) {
  RemovalBudget budget;
  budget.renew({.versions = 12});
  budget.renew({.versions = 3});
  EXPECT_EQ(budget.remaining, 1U);
}

}  // namespace
}  // namespace predastore::importer
