#include "backup/backup_target.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "backup/scheduled_backups.h"

namespace predastore::backup {
namespace {

TEST(BackupRetention, only_earlier_backups_of_the_same_cluster_expire) {
  const std::string newest = "a-b/metadata-abababab-20260301T000000Z-100";
  const std::string february = "a-b/metadata-abababab-20260201T000000Z-99";
  const std::string january = "a-b/metadata-abababab-20260101T000000Z-9";
  const std::vector<std::string> keys{february,
                                      newest,
                                      january,
                                      february,
                                      january + ".copy",
                                      "a-b/metadata-abababab-2025",
                                      "a-b/metadata-abababab-before-upgrade",
                                      "a-b/metadata-abababab-20990101T000000Z-7",
                                      "a-b/metadata-00000000-20200101T000000Z-7"};
  EXPECT_THAT(expired_backups(keys, newest, 1), ::testing::ElementsAre(january, february));
  EXPECT_THAT(expired_backups(keys, newest, 2), ::testing::ElementsAre(january));
  EXPECT_TRUE(expired_backups(keys, newest, 3).empty());
  EXPECT_TRUE(expired_backups(keys, newest, 500).empty());
}

TEST(BackupHealth, a_failure_becomes_an_alert_when_no_recent_backup_exists) {
  constexpr std::uint64_t kOneDayMs = 86'400'000;
  const BackupSchedule daily;
  BackupResult last;
  last.scheduled_ms = kOneDayMs;
  EXPECT_EQ(judge_backups(daily, last, kOneDayMs + 5000).age_seconds, 5U);
  EXPECT_EQ(judge_backups(daily, last, kOneDayMs).problem, "");
  EXPECT_TRUE(judge_backups(daily, last, 4 * kOneDayMs).is_overdue);
  last.problem = "AccessDenied";
  EXPECT_TRUE(judge_backups(daily, last, kOneDayMs).is_overdue);
  last.made_ms = 2 * kOneDayMs;
  const cluster::BackupHealth recent = judge_backups(daily, last, 3 * kOneDayMs);
  EXPECT_EQ(recent.age_seconds, 86'400U);
  EXPECT_TRUE(recent.is_failing);
  EXPECT_FALSE(recent.is_overdue);
  EXPECT_THAT(recent.problem, ::testing::HasSubstr("AccessDenied"));
  EXPECT_TRUE(judge_backups(daily, last, 5 * kOneDayMs).is_overdue);
}

}  // namespace
}  // namespace predastore::backup
