#pragma once

#include <string>

#include "env/clock.h"

namespace predastore {

// Whole seconds in UTC, whatever the time zone and the locale of the process are. fmt's `{:%H}` of
// a time point prints local time in version 9, so it is not used anywhere.
std::string amz_date(WallTime time);  // 20260131T120000Z, as requests are signed
std::string utc_text(WallTime time);  // 2026-01-31 12:00:00

}  // namespace predastore
