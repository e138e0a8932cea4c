#pragma once

#include <string>

#include "cli/mc/session.h"

namespace predastore::cli::mc {

// Streams one file or object. A local location with an empty path is standard input or
// output. The target is replaced only after all bytes have arrived.
Result<void> transfer(Session& session, const Remote& source, const Remote& target);

}  // namespace predastore::cli::mc
