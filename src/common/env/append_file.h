#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "env/io_monitor.h"
#include "env/open_path.h"

namespace predastore {

// A new file that a library writes from its beginning to its end. All calls block; one at a time,
// but sync() may go beside an append(). A full file system is made room on.
class AppendFile {
 public:
  // An older file of this name is cut to nothing.
  static Result<std::unique_ptr<AppendFile>> create(std::string path,
                                                    std::shared_ptr<IoMonitor> monitor);
  Result<void> append(std::string_view bytes);  // after an error nothing of it counts as written
  Result<void> sync();
  Result<void> truncate(std::uint64_t size_bytes);
  std::uint64_t size_bytes() const { return size_bytes_; }

 private:
  AppendFile(std::string path, Descriptor file, std::shared_ptr<IoMonitor> monitor)
      : path_(std::move(path)), file_(std::move(file)), monitor_(std::move(monitor)) {}

  std::string path_;
  Descriptor file_;
  std::shared_ptr<IoMonitor> monitor_;
  std::uint64_t size_bytes_ = 0;
};

}  // namespace predastore
