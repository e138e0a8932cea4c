#include "backup/schedule.h"

#include <algorithm>

#include "base/json/codec.h"
#include "model/bucket_name.h"
#include "outbound/url.h"

namespace predastore::backup {

BOOST_DESCRIBE_STRUCT(BackupSchedule, (),
                      (endpoint, region, bucket, prefix, access_key_id, secret_access_key, ca_pem,
                       every_hours, keep))

namespace {

constexpr std::uint32_t kHoursMax = 24 * 365;
constexpr std::uint32_t kKeepMax = 500;

// So that no key has to be escaped.
bool is_plain_prefix(std::string_view text) {
  return text.size() <= 500 && !text.starts_with('/') && std::ranges::all_of(text, [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                  c == '.' || c == '/' || c == '_' || c == '-';
         });
}

Error bad(std::string why) { return make_error(ErrorCode::InvalidArgument, std::move(why)); }

Result<void> check(const BackupSchedule& schedule) {
  if (!outbound::parse_endpoint(schedule.endpoint))
    return bad("\"endpoint\" must be http(s)://HOST[:PORT]");
  if (!is_bucket_name(schedule.bucket)) return bad("\"bucket\" is not a valid bucket name");
  if (!is_plain_prefix(schedule.prefix))
    return bad("\"prefix\" may contain only letters, digits and ./_- and must not start with /");
  if (schedule.region.empty() || schedule.access_key_id.empty() ||
      schedule.secret_access_key.empty())
    return bad("\"region\", \"access_key_id\" and \"secret_access_key\" are required");
  if (schedule.every_hours == 0 || schedule.every_hours > kHoursMax)
    return bad("\"every_hours\" must be a number from 1 to " + std::to_string(kHoursMax));
  if (schedule.keep == 0 || schedule.keep > kKeepMax)
    return bad("\"keep\" must be a number from 1 to " + std::to_string(kKeepMax));
  return {};
}

}  // namespace

std::string to_json(const BackupSchedule& schedule) { return encode_json(schedule); }

Result<BackupSchedule> parse_schedule(const std::string& text) {
  BackupSchedule schedule;
  PREDA_CHECK(decode_json(text, schedule, {.is_strict = true}));
  PREDA_CHECK(check(schedule));
  return schedule;
}

}  // namespace predastore::backup
