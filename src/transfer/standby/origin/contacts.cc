#include "standby/origin/contacts.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "meta/client/requests.h"

namespace predastore::standby {
namespace {

constexpr int kContactsMax = 64;
constexpr std::size_t kStandbyIdMaxChars = 64;
constexpr std::int64_t kReportedTimeMaxMs = 253'402'300'799'999;  // the end of the year 9999

bool is_valid(const Report& report) {
  return !report.id.empty() && report.id.size() <= kStandbyIdMaxChars && from_hex(report.id) &&
         report.complete_until_ms >= 0 && report.complete_until_ms <= kReportedTimeMaxMs;
}

bool is_news(const Contact& last, const Contact& next) {
  if (last.started_ms != next.started_ms) return true;
  if (last.condition == Condition::ended) return false;  // the report was overtaken
  // A standby can alternate between these two, also after an outage of this cluster.
  const auto is_behind = [](const Contact& each) {
    return each.condition == Condition::lagging || each.condition == Condition::failing;
  };
  const bool is_same = last.condition == next.condition || (is_behind(last) && is_behind(next));
  return last.is_silent || !is_same || last.has_found_rollback != next.has_found_rollback ||
         last.has_revoked_keys != next.has_revoked_keys ||
         std::abs(next.contact_ms - last.contact_ms) * 1ms >= kReportInterval / 2;
}

}  // namespace

std::string Contact::encode() const { return encode_json(*this); }

std::optional<Contact> Contact::decode(std::string_view text) {
  Contact contact;
  return decode_json(text, contact) ? std::optional{contact} : std::nullopt;
}

Task<Result<void>> record_contact(meta::Client* meta, std::string report, Instant deadline) {
  Contact next;
  if (!decode_json<Report>(report, next) || !is_valid(next))
    co_return make_error(ErrorCode::InvalidArgument, "The report is malformed.");
  next.contact_ms = meta->wall_now().time_since_epoch().count();

  meta::pb::ListSettings query;
  query.set_prefix(kContacts.key());
  query.set_max_entries(2 * kContactsMax);
  PREDA_CO_TRY(const auto page, co_await meta->fetch(std::move(query), deadline));
  meta::pb::ChangeSetting change;
  change.set_name(kContacts.key(next.id));
  for (const meta::pb::Pair& stored : page.settings()) {
    if (stored.key() != change.name()) continue;
    const Contact last = Contact::decode(stored.value()).value_or(Contact{});
    if (!is_news(last, next)) co_return Result<void>{};
    next.was_stopped = is_stopped(next.condition) && (last.is_silent || is_stopped(last.condition));
    change.set_has_expected(true);
    change.set_expected(stored.value());
  }
  if (!change.has_expected() && page.settings_size() >= kContactsMax)
    co_return make_error(ErrorCode::InvalidArgument,
                         "This cluster lists too many standbys. Run `predastore standby forget`.");
  change.set_has_value(true);
  change.set_value(next.encode());
  const meta::WriteDeadline until{deadline};
  co_return co_await meta->submit(std::move(change), until);
}

Task<Result<void>> forget_contact(meta::SettingsService* meta, std::string id, Instant deadline) {
  meta::SettingChange removal{kContacts.key(id), {}, {}};
  PREDA_CO_TRY(removal.expected, co_await meta->get_setting(removal.name, deadline));
  if (removal.expected) co_return co_await meta->change_setting(std::move(removal), deadline);
  co_return make_error(
      ErrorCode::NotFound,
      fmt::format("this cluster has no standby {:.64}; see `predastore standby status`", id));
}

Task<Result<void>> SilenceDetector::check(meta::SettingsService* meta, Instant deadline) {
  PREDA_CO_TRY(const auto contacts, co_await kContacts.list(*meta, deadline));
  auto previous = std::exchange(checks_, {});
  for (const auto& entry : contacts) {
    const std::pair seen{entry.first, entry.second.contact_ms};
    if (entry.second.is_silent) continue;
    const std::uint32_t count = std::max(previous[seen], entry.second.missed_checks) + 1;
    checks_[seen] = count;
    if (count <= kUnstoredChecksMax) continue;
    const auto mark = [&seen, count](std::optional<Contact> stored) {
      if (!stored || stored->contact_ms != seen.second) return stored;
      stored->missed_checks = count;
      stored->is_silent = count >= kChecksMax;
      if (stored->is_silent && stored->condition == Condition::ended) stored.reset();
      return stored;
    };
    PREDA_CO_CHECK(co_await kContacts.update(*meta, mark, deadline, entry.first));
  }
  co_return Result<void>{};
}

}  // namespace predastore::standby
