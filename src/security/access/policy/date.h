#pragma once

#include <optional>
#include <string_view>

namespace predastore::access::policy {

// Epoch seconds of a date in the W3C profile of ISO 8601, from "2026" to
// "2026-01-31T12:00:00.5+01:00". A time without a zone is UTC.
std::optional<double> parse_iso_date(std::string_view text);

}  // namespace predastore::access::policy
