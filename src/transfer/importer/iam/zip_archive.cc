#include "importer/iam/zip_archive.h"

#include <fmt/format.h>
#include <zip.h>

#include <array>
#include <memory>
#include <utility>

namespace predastore::importer {
namespace {

using ZipHandle = std::unique_ptr<zip_t, decltype(&zip_discard)>;
using ZipFileHandle = std::unique_ptr<zip_file_t, decltype(&zip_fclose)>;

Error archive_error(std::string detail) {
  return make_error(ErrorCode::InvalidArgument, std::move(detail));
}

Error damaged_archive(std::string_view reason) {
  return archive_error(
      fmt::format("the archive is damaged or truncated ({}). Export or copy it again", reason));
}

Result<ZipHandle> open_zip(std::string_view archive) {
  if (!archive.starts_with("PK"))
    return archive_error(
        "the file is not a ZIP archive. Create one with `mc admin cluster iam export ALIAS`");
  zip_error_t error;
  zip_error_init(&error);
  const std::unique_ptr<zip_error_t, decltype(&zip_error_fini)> cleanup{&error, zip_error_fini};
  zip_source_t* source = zip_source_buffer_create(archive.data(), archive.size(), 0, &error);
  if (source == nullptr) return make_error(ErrorCode::Internal, zip_error_strerror(&error));
  ZipHandle zip{zip_open_from_source(source, ZIP_RDONLY, &error), zip_discard};
  if (zip != nullptr) return zip;  // it owns the source
  zip_source_free(source);
  return damaged_archive(zip_error_strerror(&error));
}

Error oversized_archive() {
  return archive_error(
      fmt::format("the archive expands to more than {} MiB", kArchiveExpandedMaxBytes >> 20));
}

// The declared size can be wrong, so the limit also applies to the bytes that are read.
Result<std::string> expand_zip_entry(zip_t* zip, const zip_stat_t& entry, std::size_t bytes_max) {
  if (entry.encryption_method != ZIP_EM_NONE)
    return archive_error("the archive is encrypted. Use the file that `mc` has written");
  if (entry.size > bytes_max) return oversized_archive();
  const ZipFileHandle file{zip_fopen_index(zip, entry.index, 0), zip_fclose};
  if (file == nullptr) return damaged_archive(zip_strerror(zip));
  std::string content;
  std::array<char, 16384> block{};
  for (;;) {
    const zip_int64_t count = zip_fread(file.get(), block.data(), block.size());
    if (count < 0) return damaged_archive(zip_file_strerror(file.get()));
    if (count == 0) return content;
    content.append(block.data(), static_cast<std::size_t>(count));
    if (content.size() > bytes_max) return oversized_archive();
  }
}

}  // namespace

Result<ArchiveFiles> expand_zip_archive(std::string_view archive) {
  if (archive.size() > kArchiveMaxBytes)
    return archive_error(fmt::format("the archive is larger than {} MiB", kArchiveMaxBytes >> 20));
  PREDA_TRY(const ZipHandle zip, open_zip(archive));
  const auto count = static_cast<zip_uint64_t>(zip_get_num_entries(zip.get(), 0));
  if (count > kArchiveEntriesMax)
    return archive_error(
        fmt::format("the archive has {} entries; the limit is {}", count, kArchiveEntriesMax));
  ArchiveFiles files;
  std::size_t bytes_left = kArchiveExpandedMaxBytes;
  for (zip_uint64_t index = 0; index < count; ++index) {
    zip_stat_t entry{};
    if (zip_stat_index(zip.get(), index, 0, &entry) != 0 || entry.name == nullptr)
      return damaged_archive(zip_strerror(zip.get()));
    PREDA_TRY(std::string content, expand_zip_entry(zip.get(), entry, bytes_left));
    bytes_left -= content.size();
    if (!files.emplace(entry.name, std::move(content)).second)
      return damaged_archive("two entries have the same name");
  }
  return files;
}

}  // namespace predastore::importer
