#pragma once

#include <optional>

#include "admin/api/scrub.h"
#include "shard/checks/scrub_status.h"

namespace predastore::admin {

// None if the state is unknown.
std::optional<api::Scrub> scrub_body(const shard::ScrubStatus& status);

}  // namespace predastore::admin
