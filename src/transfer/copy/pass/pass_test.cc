#include "copy/pass/pass.h"

#include <gtest/gtest.h>

namespace predastore::copy {
namespace {

TEST(Deletions, only_a_removing_pass_removes_and_only_what_was_marked_before_it) {
  for (const PassMode mode : {PassMode::copy, PassMode::compare, PassMode::report_changes,
                              PassMode::report_all, PassMode::mark, PassMode::remove}) {
    EXPECT_EQ(decide_deletion(mode, Evidence::unlisted), DeletionStep::confirm);
    EXPECT_EQ(decide_deletion(mode, Evidence::replaced_by_marker), DeletionStep::mark);
    EXPECT_EQ(decide_deletion(mode, Evidence::marked_earlier),
              mode == PassMode::remove ? DeletionStep::remove : DeletionStep::mark);
  }
}

}  // namespace
}  // namespace predastore::copy
