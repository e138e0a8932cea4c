#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "env/clock.h"
#include "s3/forms/form_decoder.h"
#include "s3wire/error_table.h"

namespace predastore::s3 {

// How large the file of a form may be.
struct FileSizes {
  std::uint64_t min = 0;
  std::uint64_t max = ~std::uint64_t{0};
};

// Whether the policy of a signed form allows it. `policy` is base64, as it was signed; `fields` are
// those of the form after ${filename} was replaced. InvalidPolicyDocument; AccessDenied when it has
// expired, a condition does not hold or a field has none.
S3Result<FileSizes> check_policy(std::string_view policy, const std::vector<FormField>& fields,
                                 std::string_view bucket, WallTime now);

}  // namespace predastore::s3
