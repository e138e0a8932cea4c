#pragma once

#include <string>

#include "base/result.h"

namespace predastore::admin {

// Formats an error for an operator, as "Code: detail". The details with which the metadata state
// machine rejects a command are part of the state hash and cannot change, so they are reworded
// here.
std::string operator_error_text(const Error& error);

}  // namespace predastore::admin
