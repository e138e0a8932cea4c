#include "cli/debug/tar_archive.h"

#include <fmt/format.h>

#include "base/assert.h"

namespace predastore::cli {
namespace {

constexpr std::size_t kTarBlockBytes = 512;

std::string tar_header(const std::string& path, std::size_t size_bytes,
                       std::int64_t modified_seconds) {
  PREDA_ASSERT(path.size() < 100);
  std::string header(kTarBlockBytes, '\0');
  const auto put = [&header](std::size_t offset, const std::string& field) {
    field.copy(&header[offset], field.size());
  };
  put(0, path);
  put(100, "0000600");  // mode
  put(108, "0000000");  // uid
  put(116, "0000000");  // gid
  put(124, fmt::format("{:011o}", size_bytes));
  put(136, fmt::format("{:011o}", modified_seconds));
  put(148, "        ");  // the checksum counts its own field as spaces
  put(156, "0");         // regular file
  put(257, "ustar");
  put(263, "00");  // version
  unsigned checksum = 0;
  for (const char byte : header) checksum += static_cast<unsigned char>(byte);
  put(148, fmt::format("{:07o}", checksum));
  return header;
}

}  // namespace

std::string encode_tar(const std::map<std::string, std::string>& files,
                       std::int64_t modified_seconds) {
  std::string archive;
  for (const auto& [path, contents] : files) {
    archive.append(tar_header(path, contents.size(), modified_seconds)).append(contents);
    archive.append((kTarBlockBytes - contents.size() % kTarBlockBytes) % kTarBlockBytes, '\0');
  }
  archive.append(2 * kTarBlockBytes, '\0');
  return archive;
}

}  // namespace predastore::cli
