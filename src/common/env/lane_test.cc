// What one drive has for itself, when it hangs, is full, or its kernel is old.
#include "env/lane.h"

#include <gtest/gtest.h>
#include <pthread.h>
#include <unistd.h>

#include <filesystem>
#include <future>
#include <latch>
#include <memory>
#include <system_error>
#include <vector>

#include "env/append_file.h"
#include "env/host.h"
#include "env/kernel.h"
#include "env/run_task.h"
#include "env/sync.h"

namespace predastore {
namespace {

class LaneTest : public ::testing::Test {
 protected:
  LaneTest() {
    std::string name = std::filesystem::temp_directory_path() / "predastore-lane-XXXXXX";
    directory_ = ::mkdtemp(name.data());
  }
  ~LaneTest() override { std::filesystem::remove_all(directory_); }
  template <class T>
  T run(Task<T> task) {
    return run_until_done(host_.loop, std::move(task));
  }
  std::string path(const std::string& name) const { return directory_ + "/" + name; }

  std::string directory_;
  ProductionHost host_{2};
};

// Shared by those who hang, as a drive's lock in the kernel is.
struct Hang {
  std::promise<void> answer;
  std::shared_future<void> answered = answer.get_future().share();
};

Task<void> ask(Blocking* threads, std::shared_future<void> answered,
               std::vector<ErrorCode>* answers) {
  auto wait = [answered]() -> Result<int> {
    answered.wait();
    return 1;
  };
  const auto result = co_await run_blocking(*threads, std::move(wait));
  answers->push_back(result ? ErrorCode::Internal : result.error().code);
}

TEST_F(LaneTest, a_drive_that_hangs_holds_up_no_other_and_is_given_up_without_waiting) {
  Hang hang;
  std::vector<ErrorCode> answers;
  {
    const auto silent = host_.make_drive();
    const auto healthy = host_.make_drive();
    TaskGroup asking(host_.loop.executor(), host_.loop.clock());
    for (int i = 0; i < 30; ++i) asking.spawn(ask(&silent->threads(), hang.answered, &answers));
    EXPECT_TRUE(run(write_file_durably(healthy->files(), path("a"), Buffer::take("a"))));
    EXPECT_TRUE(run(write_file_durably(host_.files, path("b"), Buffer::take("b"))));
    EXPECT_EQ(answers.size(), 0U);
    silent->give_up();
    EXPECT_TRUE(run(asking.join()));
    EXPECT_EQ(answers, std::vector<ErrorCode>(30, ErrorCode::Unavailable));
    EXPECT_EQ(run(silent->files().open(path("a"), FileMode{})).error().code,
              ErrorCode::Unavailable);
  }  // its threads still hang
  hang.answer.set_value();
}

TEST_F(LaneTest, a_call_is_late_when_it_takes_longer_than_it_may) {
  IoMonitor monitor;
  EXPECT_FALSE(monitor.late());
  EXPECT_EQ(monitor.waiting(), Duration::zero());
  {
    const IoMonitor::Call patient{monitor, "a flush", 1h};
    const IoMonitor::Call late{monitor, "a sync", Duration::zero()};
    const IoMonitor::Call good{monitor, "a read"};
    ASSERT_TRUE(monitor.late());
    EXPECT_EQ(monitor.late()->what, "a sync");
    EXPECT_EQ(monitor.late(Duration::zero())->what, "a flush");
    EXPECT_GT(monitor.waiting(), Duration::zero());
  }
  EXPECT_FALSE(monitor.late(Duration::zero()));
  EXPECT_EQ(monitor.waiting(), Duration::zero());
  monitor.give_up();
  EXPECT_EQ(monitor.available().error().code, ErrorCode::Unavailable);
}

TEST_F(LaneTest, a_reader_past_the_cache_gets_any_bytes) {
  std::string text;
  for (int i = 0; i < 9000; ++i) text += static_cast<char>('a' + i % 26);
  ASSERT_TRUE(run(write_file_durably(host_.files, path("a"), Buffer::copy_of(text))));
  const auto file = run(host_.files.open(path("a"), FileMode{.past_cache = true})).value();
  for (const std::size_t offset : {0U, 1U, 4095U, 4096U, 8999U, 9000U, 20000U}) {
    for (const std::size_t size : {1U, 4096U, 20000U}) {
      const std::string wanted = offset < text.size() ? text.substr(offset, size) : std::string{};
      EXPECT_EQ(run(file->read(offset, size)).value().text(), wanted) << offset << " " << size;
    }
  }
  run_until_done(host_.loop, file->forget_cached());
  EXPECT_EQ(run(file->read(0, 3)).value().text(), "abc");
}

TEST_F(LaneTest, a_directory_is_locked_until_the_lock_goes) {
  auto first = run(host_.files.lock(directory_));
  ASSERT_TRUE(first);
  const auto drive = host_.make_drive();
  EXPECT_EQ(run(drive->files().lock(directory_)).error().code, ErrorCode::Conflict);
  first->reset();
  EXPECT_TRUE(run(drive->files().lock(directory_)));
  EXPECT_EQ(run(host_.files.lock(path("none"))).error().code, ErrorCode::NotFound);
}

TEST_F(LaneTest, what_is_kept_of_a_file_system_is_given_back_piece_by_piece_and_taken_again) {
  SpaceReserve reserve(directory_);
  reserve.tend();
  if (!std::filesystem::exists(path("reserve/0"))) GTEST_SKIP() << "this file system keeps nothing";
  ASSERT_TRUE(reserve.is_whole());
  for (int i = 0; i < SpaceReserve::kParts; ++i) {
    EXPECT_TRUE(reserve.release());
    EXPECT_FALSE(reserve.is_whole());
  }
  EXPECT_FALSE(reserve.release());
  EXPECT_TRUE(std::filesystem::is_empty(path("reserve")));
  EXPECT_TRUE(reserve.has_refused());
  reserve.tend();
  EXPECT_FALSE(reserve.has_refused());
  EXPECT_TRUE(reserve.is_whole());
  EXPECT_TRUE(std::filesystem::exists(path("reserve/0")));
}

TEST_F(LaneTest, a_file_of_a_library_holds_what_was_appended) {
  const auto monitor = std::make_shared<IoMonitor>();
  ASSERT_TRUE(run(write_file_durably(host_.files, path("a"), Buffer::take("something older"))));
  auto file = AppendFile::create(path("a"), monitor).value();
  ASSERT_TRUE(file->append("one, "));
  ASSERT_TRUE(file->append("two, three"));
  ASSERT_TRUE(file->truncate(8));
  ASSERT_TRUE(file->append("!"));
  ASSERT_TRUE(file->sync());
  EXPECT_EQ(file->size_bytes(), 9U);
  EXPECT_EQ(run(read_file(host_.files, path("a"), 100)).value().text(), "one, two!");
  monitor->give_up();
  EXPECT_EQ(file->append("x").error().code, ErrorCode::Unavailable);
}

// Work that needs all threads at once, again and again. One that slept on would hold it up for
// good.
TEST(Threads, every_thread_wakes_up_for_its_work) {
  constexpr std::ptrdiff_t kThreads = 6;
  ThreadPool threads{kThreads};
  for (int round = 0; round < 500; ++round) {
    const auto all = std::make_shared<std::latch>(kThreads + 1);
    for (std::ptrdiff_t i = 0; i < kThreads; ++i) threads.run([all] { all->arrive_and_wait(); });
    all->arrive_and_wait();
  }
}

// A stack that no machine has room for stands for a limit of threads.
TEST(Threads, a_limit_of_the_system_is_an_error_and_not_the_end) {
  EXPECT_TRUE(check_threads(4));
  pthread_attr_t usual;
  ASSERT_EQ(::pthread_getattr_default_np(&usual), 0);
  pthread_attr_t impossible;
  ASSERT_EQ(::pthread_getattr_default_np(&impossible), 0);
  ASSERT_EQ(::pthread_attr_setstacksize(&impossible, std::size_t{1} << 46), 0);
  ASSERT_EQ(::pthread_setattr_default_np(&impossible), 0);
  const auto refused = check_threads(4);
  EXPECT_THROW(ThreadPool{2}, std::system_error);
  ASSERT_EQ(::pthread_setattr_default_np(&usual), 0);
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().detail.find("ulimit -u"), std::string::npos);
}

TEST(Kernel, versions_are_read_as_distributions_write_them) {
  EXPECT_EQ(parse_kernel("6.1.0-13-amd64", "#1 SMP PREEMPT_DYNAMIC Debian 6.1.55-1 (2023-09-29)"),
            (KernelVersion{6, 1, 55}));
  EXPECT_EQ(parse_kernel("6.18.44-fc-v3296", "#1 SMP PREEMPT_DYNAMIC @0"),
            (KernelVersion{6, 18, 44}));
  EXPECT_EQ(parse_kernel("5.15.0-91-generic", "#101-Ubuntu SMP Tue Nov 14 13:30:08 UTC 2023"),
            (KernelVersion{5, 15, 0}));
  EXPECT_EQ(parse_kernel("6.8", ""), (KernelVersion{6, 8, 0}));
  EXPECT_EQ(parse_kernel("nothing", "9"), KernelVersion{});
}

using Versions = std::vector<KernelVersion>;

TEST(Kernel, those_with_known_faults_are_told_apart) {
  for (const KernelVersion& good :
       Versions{{5, 4, 200}, {6, 1, 65}, {6, 1, 120}, {6, 7, 0}, {6, 12, 1}, {7, 0, 0}})
    EXPECT_TRUE(has_durable_writes(good)) << good.major << "." << good.minor;
  for (const KernelVersion& bad : Versions{{5, 5, 0}, {5, 15, 171}, {6, 1, 64}, {6, 6, 80}})
    EXPECT_FALSE(has_durable_writes(bad)) << bad.major << "." << bad.minor;
  for (const KernelVersion& good : Versions{{5, 15, 171}, {6, 1, 116}, {6, 6, 60}, {6, 12, 0}})
    EXPECT_FALSE(io_uring_problem(good)) << good.major << "." << good.minor;
  for (const KernelVersion& bad :
       Versions{{5, 11, 0}, {5, 15, 2}, {6, 1, 115}, {6, 2, 200}, {6, 11, 6}})
    EXPECT_TRUE(io_uring_problem(bad)) << bad.major << "." << bad.minor;
}

}  // namespace
}  // namespace predastore
