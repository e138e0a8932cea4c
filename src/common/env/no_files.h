#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "env/file.h"

namespace predastore {

// Fails every call. For loops that work without files: the file system of a host belongs to its
// first loop.
class NoFiles final : public FileSystem {
 public:
  NoFiles() = default;
  explicit NoFiles(Error error) : error_(std::move(error)) {}
  Task<Result<std::shared_ptr<File>>> open(std::string, FileMode) override { co_return error_; }
  Task<Result<void>> rename(std::string, std::string) override { co_return error_; }
  Task<Result<void>> remove(std::string) override { co_return error_; }
  Task<Result<void>> remove_tree(std::string) override { co_return error_; }
  Task<Result<std::vector<std::string>>> list(std::string) override { co_return error_; }
  Task<Result<void>> create_directories(std::string) override { co_return error_; }
  Task<Result<void>> sync_directory(std::string) override { co_return error_; }
  Task<Result<SpaceInfo>> space(std::string) override { co_return error_; }

 private:
  Error error_ = make_error(ErrorCode::Unsupported, "there are no files on this event loop");
};

}  // namespace predastore
