#include "audit/audit_queue.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <functional>
#include <future>
#include <utility>

#include "env/text_file.h"

namespace predastore::audit {
namespace {

struct ScriptedAuditSink final : AuditSink {
  Result<void> write(std::string_view lines) override { return on_write(lines); }
  void cancel() override { on_cancel(); }

  std::function<Result<void>(std::string_view)> on_write;
  std::function<void()> on_cancel = [] {};
};

TEST(AuditQueueTest, a_hanging_sink_loses_counted_lines_and_blocks_no_caller) {
  std::promise<void> entered;
  std::promise<void> cancelled;
  std::string written;
  auto sink = std::make_unique<ScriptedAuditSink>();
  sink->on_cancel = [&] { cancelled.set_value(); };
  sink->on_write = [&, released = cancelled.get_future().share()](std::string_view lines) {
    if (written.empty()) entered.set_value();
    released.wait();
    written += lines;
    return Result<void>{};
  };
  {
    const auto is_writing = entered.get_future();
    AuditQueue queue{std::move(sink), {.capacity_bytes = 4, .drain_timeout = 1ms}};
    queue.push("a\n");
    is_writing.wait();
    for (const char* line : {"b\n", "c\n", "d\n", "e\n"}) queue.push(line);
    EXPECT_EQ(queue.lost_lines(), 2U);
  }
  EXPECT_EQ(written, "a\nb\nc\n");
}

TEST(AuditQueueTest, a_batch_is_retried_until_the_sink_rejects_it) {
  std::promise<void> rejected;
  std::promise<void> delivered;
  std::string attempts;
  auto sink = std::make_unique<ScriptedAuditSink>();
  sink->on_write = [&](std::string_view lines) -> Result<void> {
    attempts += lines.front();
    if (attempts.size() < 3) return make_error(ErrorCode::Unavailable, "down");
    (attempts.size() == 3 ? rejected : delivered).set_value();
    if (attempts.size() == 3) return make_error(ErrorCode::InvalidArgument, "too large");
    return {};
  };
  AuditQueue queue{std::move(sink), {.retry_interval = 1ms}};
  queue.push("a\n");
  rejected.get_future().wait();
  queue.push("b\n");
  delivered.get_future().wait();
  EXPECT_EQ(attempts, "aaab");
  EXPECT_EQ(queue.lost_lines(), 1U);
}

TEST(AuditSinkTest, the_file_rotates_and_is_recreated) {
  std::string directory = std::filesystem::temp_directory_path() / "predastore-audit-XXXXXX";
  ASSERT_NE(::mkdtemp(directory.data()), nullptr);
  const std::string path = directory + "/audit";
  const auto file = *open_audit_file(path, 4, 2);
  for (const char c : std::string{"abcdefg"}) EXPECT_TRUE(file->write(std::string{c, '\n'}));
  EXPECT_EQ(*load_text(path + ".2"), "c\nd\n");
  EXPECT_EQ(*load_text(path + ".1"), "e\nf\n");
  EXPECT_EQ(*load_text(path), "g\n");
  EXPECT_FALSE(std::filesystem::exists(path + ".3"));
  std::filesystem::remove(path);
  EXPECT_TRUE(file->write("h\n"));
  EXPECT_EQ(*load_text(path), "h\n");
  std::filesystem::remove_all(directory);
  EXPECT_FALSE(open_audit_file(path, 4, 2));
}

TEST(AuditSinkTest, webhook_settings_are_validated) {
  for (const char* url : {"http://a", "https://a.test:8/b?c=d", "http://[::1]/"})
    EXPECT_TRUE(is_webhook_url(url)) << url;
  for (const char* url : {"", "https://", "ftp://a.test", "http://u:p@a.test", "http://a.test/b c"})
    EXPECT_FALSE(is_webhook_url(url)) << url;
  EXPECT_TRUE(open_audit_webhook("http://a.test", "token\n"));
  EXPECT_FALSE(open_audit_webhook("http://a.test", "two\r\nlines"));
}

}  // namespace
}  // namespace predastore::audit
