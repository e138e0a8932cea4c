#include "admin/error_text.h"

#include <gtest/gtest.h>

namespace predastore::admin {
namespace {

TEST(OperatorErrorText, rewords_a_replicated_rejection_and_keeps_its_code) {
  EXPECT_EQ(operator_error_text(make_error(ErrorCode::NotFound, "job")),
            "NotFound: no such job; see `predastore job ls`");
}

TEST(OperatorErrorText, leaves_other_codes_and_details_unchanged) {
  EXPECT_EQ(operator_error_text(make_error(ErrorCode::AlreadyExists, "bucket")),
            "AlreadyExists: bucket");
  EXPECT_EQ(operator_error_text(make_error(ErrorCode::NotFound, "node n1")), "NotFound: node n1");
}

}  // namespace
}  // namespace predastore::admin
