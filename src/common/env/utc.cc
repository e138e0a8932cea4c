#include "env/utc.h"

#include <fmt/format.h>

#include <chrono>

namespace predastore {

namespace {

// `pattern` takes year, month, day, hour, minute and second.
std::string format_utc(fmt::format_string<int, unsigned, unsigned, long, long, long> pattern,
                       WallTime time) {
  const auto days = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date{days};
  const std::chrono::hh_mm_ss clock{std::chrono::floor<std::chrono::seconds>(time - days)};
  return fmt::format(pattern, static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                     static_cast<unsigned>(date.day()), long{clock.hours().count()},
                     long{clock.minutes().count()}, long{clock.seconds().count()});
}

}  // namespace

std::string amz_date(WallTime time) { return format_utc("{:04}{:02}{:02}T{:02}{:02}{:02}Z", time); }

std::string utc_text(WallTime time) {
  return format_utc("{:04}-{:02}-{:02} {:02}:{:02}:{:02}", time);
}

}  // namespace predastore
