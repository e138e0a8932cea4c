#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "standby/mirror/origin.h"

// Parses the responses of a source that may be hostile. Every error is an invalid_response().
namespace predastore::standby {

Error invalid_response(std::string_view problem);
bool is_account_id(std::string_view text);

// The result has buckets. `cached` is the page whose digest the request had, or null.
Result<s3::origin::OverviewPage> parse_overview_page(std::string_view body, std::string_view after,
                                                     const s3::origin::OverviewPage* cached);
Result<ChangePage> parse_change_page(std::string_view body, std::uint64_t from);
// These two decode the values.
Result<OriginSettings> parse_origin_settings(std::string_view body);
Result<s3::origin::IdentityPage> parse_identity_page(std::string_view body);
Result<bool> parse_takeover(std::string_view body);
Result<Succession> parse_succession(std::string_view body);

}  // namespace predastore::standby
