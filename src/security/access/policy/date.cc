#include "access/policy/date.h"

#include <chrono>

namespace predastore::access::policy {
namespace {

struct DateReader {
  std::string_view rest;
  bool is_valid = true;

  bool skip(char separator) {
    if (!rest.starts_with(separator)) return false;
    rest.remove_prefix(1);
    return true;
  }

  bool has_digit() const { return !rest.empty() && rest[0] >= '0' && rest[0] <= '9'; }

  unsigned digits(int count, unsigned highest) {
    unsigned value = 0;
    for (; count > 0 && has_digit(); --count, rest.remove_prefix(1))
      value = value * 10 + static_cast<unsigned>(rest[0] - '0');
    is_valid = is_valid && count == 0 && value <= highest;
    return value;
  }

  // "hh:mm" or "hhmm", in seconds.
  double hours_and_minutes() {
    const unsigned hours = digits(2, 23);
    skip(':');
    return hours * 3600.0 + digits(2, 59) * 60.0;
  }

  // Seconds since midnight UTC.
  double time_of_day() {
    double seconds = hours_and_minutes();
    if (skip(':')) seconds += digits(2, 60);
    if (skip('.')) {
      for (double unit = 0.1; has_digit(); unit /= 10) seconds += digits(1, 9) * unit;
    }
    if (skip('+')) return seconds - hours_and_minutes();
    if (skip('-')) return seconds + hours_and_minutes();
    skip('Z');
    return seconds;
  }
};

}  // namespace

std::optional<double> parse_iso_date(std::string_view text) {
  DateReader reader{text};
  const std::chrono::year year{static_cast<int>(reader.digits(4, 9999))};
  const std::chrono::month month{reader.skip('-') ? reader.digits(2, 12) : 1};
  const std::chrono::day day{reader.skip('-') ? reader.digits(2, 31) : 1};
  const double seconds = reader.skip('T') ? reader.time_of_day() : 0;
  const std::chrono::year_month_day date{year, month, day};
  if (!reader.is_valid || !reader.rest.empty() || !date.ok()) return std::nullopt;
  const std::chrono::duration<double> midnight = std::chrono::sys_days{date}.time_since_epoch();
  return midnight.count() + seconds;
}

}  // namespace predastore::access::policy
