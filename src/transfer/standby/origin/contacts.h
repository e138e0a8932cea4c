#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>

#include "base/json/codec.h"
#include "meta/settings.h"

// What a source knows about its standbys. See docs/internals/formats/standby_protocol.md.
namespace predastore::standby {

// Whether a standby is a current copy.
enum class Condition : std::uint8_t {
  unknown,
  copying,
  following,
  lagging,
  failing,
  paused,
  ended
};
constexpr std::array<std::string_view, 7> json_names(Condition /*tag*/) {
  return {"unknown", "copying", "following", "lagging", "failing", "paused", "ended"};
}
constexpr std::string_view condition_name(Condition condition) {
  return json_names(condition)[static_cast<std::size_t>(condition)];
}
constexpr bool is_stopped(Condition condition) {
  return condition == Condition::lagging || condition == Condition::failing ||
         condition == Condition::paused;
}

inline constexpr Duration kReportInterval = 1min;  // and after a change of the condition

struct Report {
  std::string id{};  // of the standby's cluster, in hexadecimal
  std::int64_t started_ms = 0;
  Condition condition{};
  std::int64_t complete_until_ms = 0;
  bool has_found_rollback = false;  // of the source, and is paused for that
  bool has_revoked_keys = false;    // that are valid at the source
};
BOOST_DESCRIBE_STRUCT(Report, (),
                      (id, started_ms, condition, complete_until_ms, has_found_rollback,
                       has_revoked_keys))

// The last report, as the source stores it.
struct Contact : Report {
  std::int64_t contact_ms = 0;
  bool was_stopped = false;  // in the previous report too, so not only by an outage of the source
  bool is_silent = false;    // the next report is overdue
  std::uint32_t missed_checks = 0;  // of SilenceDetector, so that a new leader continues the count

  std::string encode() const;
  static std::optional<Contact> decode(std::string_view text);
};
BOOST_DESCRIBE_STRUCT(Contact, (Report), (contact_ms, was_stopped, is_silent, missed_checks))

inline constexpr meta::Setting<Contact> kContacts{meta::settings::kStandbyContactName};

// InvalidArgument for a malformed report, or too many standbys.
Task<Result<void>> record_contact(meta::Client* meta, std::string report, Instant deadline);
// NotFound for an unknown id. The standby's next report adds it again.
Task<Result<void>> forget_contact(meta::SettingsService* meta, std::string id, Instant deadline);

// Marks the standbys whose reports are overdue. It counts its own successful checks instead of
// time, so neither this cluster's downtime nor its clock makes a standby silent.
class SilenceDetector {
 public:
  static constexpr Duration kInterval = 5s;
  static constexpr std::uint32_t kChecksMax = 3 * kReportInterval / kInterval;
  // A standby that reports on time causes no further writes.
  static constexpr std::uint32_t kUnstoredChecksMax = kReportInterval / kInterval + 2;

  Task<Result<void>> check(meta::SettingsService* meta, Instant deadline);

 private:
  // By the id and the time of the contact.
  std::map<std::pair<std::string, std::int64_t>, std::uint32_t> checks_;
};

}  // namespace predastore::standby
