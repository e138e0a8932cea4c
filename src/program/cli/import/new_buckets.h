#pragma once

#include <string>
#include <vector>

#include "cli/import/import_client.h"

namespace predastore::cli {

struct NewBucketCheck {
  // About sources that are imported as a whole, and whose last imports are about to finish.
  std::vector<std::string> errors;
  bool is_complete = true;  // every bucket of the sources has an import
};

// Searches the sources of `finishing` for buckets without an import. Prints a warning about those
// that the operator may have left out on purpose.
CommandResult<NewBucketCheck> check_new_buckets(ImportClient& client,
                                                const std::vector<std::string>& finishing);

}  // namespace predastore::cli
