#include "node/startup_progress.h"

#include <fmt/format.h>

#include <fstream>
#include <string>

#include "node/service_manager.h"
#include "telemetry/log.h"

namespace predastore::node {
namespace {

constexpr Duration kProgressInterval = 10s;
constexpr std::chrono::microseconds kStartExtension = 90s;
// Per interval. Health checks read less than this, even while the start hangs.
constexpr std::uint64_t kProgressMinBytes = 64 * 1024;

}  // namespace

// `rchar` omits io_uring, and `read_bytes` omits the page cache and some file systems. Their sum
// counts most bytes twice, but grows with every read.
std::uint64_t process_read_bytes() {
  std::ifstream stream("/proc/self/io");
  std::uint64_t sum = 0;
  std::string name;
  for (std::uint64_t value = 0; stream >> name >> value;) {
    if (name == "rchar:" || name == "read_bytes:") sum += value;
  }
  return sum;
}

StartupProgress::StartupProgress(Clock& clock, std::function<std::uint64_t()> read_bytes)
    : clock_(clock), read_bytes_(std::move(read_bytes)), last_bytes_(read_bytes_()) {
  check();
}

void StartupProgress::check() {
  timer_ = clock_.call_at(clock_.now() + kProgressInterval, [this] { check(); });
  const std::uint64_t before = std::exchange(last_bytes_, read_bytes_());
  if (last_bytes_ < before + kProgressMinBytes) return;
  tell_service_manager(fmt::format("EXTEND_TIMEOUT_USEC={}\nSTATUS=opening drives and metadata",
                                   kStartExtension.count()));
  telemetry::log_info("made progress opening drives and metadata",
                      {{"elapsed_seconds", (clock_.now() - started_) / 1s}});
}

}  // namespace predastore::node
