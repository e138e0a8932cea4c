#include "env/utc.h"

#include <gtest/gtest.h>
#include <stdlib.h>
#include <time.h>

#include <optional>
#include <string>

namespace predastore {
namespace {

class InTimeZone {
 public:
  explicit InTimeZone(const char* zone) {
    if (const char* before = ::getenv("TZ")) before_ = before;
    ::setenv("TZ", zone, 1);
    ::tzset();
  }
  ~InTimeZone() {
    before_ ? ::setenv("TZ", before_->c_str(), 1) : ::unsetenv("TZ");
    ::tzset();
  }

 private:
  std::optional<std::string> before_;
};

TEST(Utc, is_the_same_in_every_time_zone) {
  const WallTime time{std::chrono::milliseconds{1'700'000'000'999}};
  for (const char* zone : {"UTC0", "IST-5:30", "EST5EDT,M3.2.0,M11.1.0", "LINT-14"}) {
    const InTimeZone there{zone};
    EXPECT_EQ(amz_date(time), "20231114T221320Z") << zone;
    EXPECT_EQ(utc_text(time), "2023-11-14 22:13:20") << zone;
  }
}

}  // namespace
}  // namespace predastore
