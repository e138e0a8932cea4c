#pragma once

#include "model/version.h"

namespace predastore::admin {

const char* versioning_state_name(Versioning versioning);

}  // namespace predastore::admin
