#include "backup/schedule.h"

#include <algorithm>
#include <boost/json.hpp>

#include "model/bucket_name.h"
#include "s3client/transport.h"

namespace predastore::backup {

namespace json = boost::json;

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
  if (!s3client::parse_endpoint(schedule.endpoint))
    return bad("\"endpoint\" is http(s)://HOST[:PORT]");
  if (!is_bucket_name(schedule.bucket)) return bad("\"bucket\" is no name of a bucket");
  if (!is_plain_prefix(schedule.prefix))
    return bad("\"prefix\" has letters, digits and ./_- only, and begins with no /");
  if (schedule.region.empty() || schedule.access_key_id.empty() ||
      schedule.secret_access_key.empty())
    return bad("\"region\", \"access_key_id\" and \"secret_access_key\" are needed");
  if (schedule.every_hours == 0 || schedule.every_hours > kHoursMax)
    return bad("\"every_hours\" is a number from 1 to " + std::to_string(kHoursMax));
  if (schedule.keep == 0 || schedule.keep > kKeepMax)
    return bad("\"keep\" is a number from 1 to " + std::to_string(kKeepMax));
  return {};
}

}  // namespace

std::string to_json(const BackupSchedule& schedule, bool with_secret) {
  json::object out;
  out["endpoint"] = schedule.endpoint;
  out["region"] = schedule.region;
  out["bucket"] = schedule.bucket;
  out["prefix"] = schedule.prefix;
  out["access_key_id"] = schedule.access_key_id;
  if (with_secret) out["secret_access_key"] = schedule.secret_access_key;
  out["ca_pem"] = schedule.ca_pem;
  out["every_hours"] = schedule.every_hours;
  out["keep"] = schedule.keep;
  return json::serialize(out);
}

Result<BackupSchedule> parse_schedule(const std::string& text) {
  boost::system::error_code error;
  const json::value parsed = json::parse(text, error);
  if (error || !parsed.is_object()) return bad("the schedule is no JSON object");
  BackupSchedule schedule;
  const std::pair<std::string_view, std::string*> texts[] = {
      {"endpoint", &schedule.endpoint},
      {"region", &schedule.region},
      {"bucket", &schedule.bucket},
      {"prefix", &schedule.prefix},
      {"access_key_id", &schedule.access_key_id},
      {"secret_access_key", &schedule.secret_access_key},
      {"ca_pem", &schedule.ca_pem}};
  const std::pair<std::string_view, std::uint32_t*> numbers[] = {
      {"every_hours", &schedule.every_hours}, {"keep", &schedule.keep}};
  for (const auto& [name, value] : parsed.as_object()) {
    const std::string_view called{name};
    const auto text_field = std::ranges::find(texts, called, [](const auto& f) { return f.first; });
    const auto number_field =
        std::ranges::find(numbers, called, [](const auto& f) { return f.first; });
    if (text_field != std::end(texts) && value.is_string()) {
      *text_field->second = std::string{value.as_string()};
    } else if (number_field != std::end(numbers) && value.is_number()) {
      boost::system::error_code problem;
      *number_field->second = value.to_number<std::uint32_t>(problem);
      if (problem) return bad("\"" + std::string{called} + "\" is out of range");
    } else {
      return bad("\"" + std::string{called} + "\" is not known here, or not of that type");
    }
  }
  PREDA_CHECK(check(schedule));
  return schedule;
}

}  // namespace predastore::backup
