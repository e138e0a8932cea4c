#include "kv/rocks_log.h"

#include <array>
#include <bit>
#include <cstdarg>
#include <cstdint>
#include <cstdio>
#include <mutex>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "telemetry/log.h"

namespace predastore::kv {
namespace {

constexpr std::size_t kLineMaxBytes = 1024;

// RocksDB warns at every checkpoint, and when it opens files that RocksDB 7.8 wrote.
bool is_routine(std::string_view format) {
  const auto has = [format](std::string_view part) {
    return format.find(part) != std::string_view::npos;
  };
  return has("File Deletions") || has("Tail prefetch size") || has("epoch numbers are inferred");
}

// Sends RocksDB's warnings and errors to the log of the process. Without it RocksDB writes a file
// LOG beside its data, and Debian builds it with assertions: after one failed write to that file
// the next line aborts the process.
class RocksLog final : public rocksdb::Logger {
 public:
  explicit RocksLog(std::string directory)
      : rocksdb::Logger(rocksdb::InfoLogLevel::WARN_LEVEL), directory_(std::move(directory)) {}

  using rocksdb::Logger::Logv;
  [[gnu::format(printf, 2, 0)]] void Logv(const char* format, va_list arguments) override {
    Logv(rocksdb::InfoLogLevel::WARN_LEVEL, format, arguments);
  }
  // Any thread. RocksDB has gone on by itself, or the call that failed returns the error: no line
  // is more than a warning.
  [[gnu::format(printf, 3, 0)]] void Logv(const rocksdb::InfoLogLevel level, const char* format,
                                          va_list arguments) override {
    const bool is_relevant =
        level >= GetInfoLogLevel() && level != rocksdb::InfoLogLevel::HEADER_LEVEL;
    if (!is_relevant || is_routine(format)) return;
    const std::uint64_t times = count(format);
    if (!std::has_single_bit(times)) return;
    std::array<char, kLineMaxBytes> text;
    if (std::vsnprintf(text.data(), text.size(), format, arguments) < 0) return;
    std::string_view line{text.data()};
    while (line.ends_with('\n')) line.remove_suffix(1);
    telemetry::log_warn("RocksDB reported a warning",
                        {{"directory", directory_}, {"message", line}, {"times", times}});
  }

 private:
  // A drive that fails, or stalls, says the same many times a second: of each kind the 1st, 2nd,
  // 4th, 8th... is written.
  std::uint64_t count(const char* format) {
    const std::lock_guard lock(mutex_);
    return ++counts_[format];
  }

  std::string directory_;
  std::mutex mutex_;
  std::unordered_map<const void*, std::uint64_t> counts_;  // by format, which is a literal
};

}  // namespace

std::shared_ptr<rocksdb::Logger> make_rocks_log(std::string directory) {
  return std::make_shared<RocksLog>(std::move(directory));
}

}  // namespace predastore::kv
