#include "model/pool.h"

#include <gtest/gtest.h>

namespace predastore {
namespace {

TEST(PoolName, default_is_stored_as_nothing_and_sorts_first) {
  EXPECT_EQ(Pool::parse("default").value(), Pool{});
  EXPECT_EQ(Pool{}.name(), "default");
  EXPECT_EQ(Pool{}.stored(), "");
  EXPECT_LT(Pool{}, Pool::parse("a").value());
  EXPECT_FALSE(Pool::from_stored("default"));
}

TEST(PoolName, only_short_lower_case_names_are_valid) {
  for (const char* name : {"a", "hdd", "nvme-2", "fifteen-letters"})
    EXPECT_EQ(Pool::parse(name).value().name(), name);
  for (const char* name : {"", "SSD", "2tb", "-a", "a b", "a/b", "a=b", "none", "sixteen-letters-"})
    EXPECT_FALSE(Pool::parse(name)) << name;
}

}  // namespace
}  // namespace predastore
