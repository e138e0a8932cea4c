#include "raft/copies/read_only_files.h"

#include <utility>

namespace predastore::raft {
namespace {

Task<Result<void>> discard_change() { co_return Result<void>{}; }

class ReadOnlyFile final : public File {
 public:
  explicit ReadOnlyFile(std::shared_ptr<File> file) : file_(std::move(file)) {}

  Task<Result<Buffer>> read(std::uint64_t offset_bytes, std::size_t length_bytes) override {
    if (file_ == nullptr) co_return Buffer{};
    co_return co_await file_->read(offset_bytes, length_bytes);
  }
  Task<Result<std::uint64_t>> size_bytes() override {
    if (file_ == nullptr) co_return std::uint64_t{0};
    co_return co_await file_->size_bytes();
  }
  Task<Result<void>> write(std::uint64_t, BufferChain) override { return discard_change(); }
  Task<Result<void>> sync() override { return discard_change(); }
  Task<Result<void>> preallocate(std::uint64_t) override { return discard_change(); }
  Task<Result<void>> truncate(std::uint64_t) override { return discard_change(); }

 private:
  std::shared_ptr<File> file_;  // null: a file that would have been created
};

class ReadOnlyFiles final : public FileSystem {
 public:
  explicit ReadOnlyFiles(FileSystem& files) : files_(files) {}

  Task<Result<std::shared_ptr<File>>> open(std::string path, FileMode mode) override {
    const FileMode uncached{.past_cache = true};
    const auto file = co_await files_.open(std::move(path), uncached);
    if (!file && !(mode.create && file.error().code == ErrorCode::NotFound)) co_return file.error();
    std::shared_ptr<File> view = std::make_shared<ReadOnlyFile>(file ? *file : nullptr);
    co_return view;
  }
  Task<Result<std::vector<std::string>>> list(std::string directory) override {
    auto names = co_await files_.list(std::move(directory));
    if (!names && names.error().code == ErrorCode::NotFound) co_return std::vector<std::string>{};
    co_return std::move(names);
  }
  Task<Result<SpaceInfo>> space(std::string path) override { return files_.space(std::move(path)); }
  Task<Result<void>> rename(std::string, std::string) override { return discard_change(); }
  Task<Result<void>> remove(std::string) override { return discard_change(); }
  Task<Result<void>> remove_tree(std::string) override { return discard_change(); }
  Task<Result<void>> create_directories(std::string) override { return discard_change(); }
  Task<Result<void>> sync_directory(std::string) override { return discard_change(); }

 private:
  FileSystem& files_;
};

}  // namespace

std::unique_ptr<FileSystem> make_read_only_view(FileSystem& files) {
  return std::make_unique<ReadOnlyFiles>(files);
}

}  // namespace predastore::raft
