#pragma once

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "env/config_files.h"
#include "sim/host.h"

namespace predastore::sim {

// The files of a command on a simulated machine, which has no owners, modes or links. Each call
// runs the scheduler until it completes, so it must not come from a simulated task.
class SimConfigFiles final : public ConfigFiles {
 public:
  explicit SimConfigFiles(SimHost& host) : process_(host.process), files_(*host.files) {}

  Result<std::string> load(const std::string& path) override {
    PREDA_TRY(const Buffer bytes, run(read_file(files_, path, kFileMaxBytes)));
    return std::string{bytes.text()};
  }
  bool exists(const std::string& path) override {
    return list(path).has_value() || run(files_.open(path, {})).has_value();
  }
  Result<std::vector<std::string>> list(const std::string& directory) override {
    return run(files_.list(directory));
  }
  Result<void> sync_directory(const std::string& directory) override {
    return run(files_.sync_directory(std::filesystem::path{directory}.lexically_normal()));
  }
  Result<void> set_owner(const std::string& /*path*/, FileOwner /*owner*/) override { return {}; }
  Result<void> discard_temporary(const std::string& path) override {
    const std::string temporary = path + kTemporarySuffix;
    return exists(temporary) ? remove_entry(temporary) : Result<void>{};
  }

 private:
  static constexpr std::size_t kFileMaxBytes = 1 << 20;

  Result<WriterLock> stage(const std::string& path, std::string_view text, FileAccess /*access*/,
                           Inheritance /*inheritance*/) override {
    PREDA_CHECK(discard_temporary(path));
    const FileMode mode{.write = true, .create = true, .exclusive = true};
    PREDA_TRY(const auto file, run(files_.open(path + kTemporarySuffix, mode)));
    PREDA_CHECK(run(file->write(0, Buffer::copy_of(text))));
    PREDA_CHECK(run(file->sync()));
    return WriterLock{};
  }
  std::string resolve_links(const std::string& path) override { return path; }
  Result<void> rename_entry(const std::string& from, const std::string& to,
                            bool may_replace) override {
    if (!may_replace && exists(to)) return make_error(ErrorCode::AlreadyExists, to);
    return run(files_.rename(from, to));
  }
  Result<void> link_entry(const std::string& /*from*/, const std::string& to) override {
    return make_error(ErrorCode::Unsupported, to);
  }
  Result<void> remove_entry(const std::string& path) override { return run(files_.remove(path)); }
  Result<void> make_directory(const std::string& path, mode_t /*mode*/) override {
    return run(files_.create_directories(path));
  }

  template <class T>
  Result<T> run(Task<Result<T>> task) {
    auto result = try_run(process_, std::move(task));
    if (!result) return make_error(ErrorCode::Cancelled, "the process was killed");
    return *std::move(result);
  }

  Process& process_;
  FileSystem& files_;
};

}  // namespace predastore::sim
