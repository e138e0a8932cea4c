#pragma once

#include <string>
#include <vector>

#include "base/json/codec.h"
#include "config/config.h"
#include "meta/settings_service.h"

// A node on MinIO's volumes: docs/guides/migrating_from_minio.md.
namespace predastore::features {

// Entries of each volume.
inline constexpr const char* kMinioSystemDirectory = ".minio.sys";
inline constexpr const char* kConvertedDirectory = ".predastore";

// See docs/internals/formats/import.md.
struct ConversionRecord {
  std::string fingerprint{};
  bool is_complete = false;
  bool has_losses = false;
  std::uint64_t file_bytes = 0;
  std::vector<std::string> stamps{};
};
BOOST_DESCRIBE_STRUCT(ConversionRecord, (),
                      (fingerprint, is_complete, has_losses, file_bytes, stamps))

// The fingerprint is empty if no conversion has started.
Task<Result<ConversionRecord>> fetch_conversion(meta::SettingsService* meta, Instant deadline);

// Each DIR whose DIR/.predastore contains a drive of the node.
std::vector<std::string> minio_volumes_of(const node::Config& config);

// Sorted; one for each volume that has MinIO's files. A stamp changes when MinIO starts or writes,
// and costs only a few system calls. Blocks.
std::vector<std::string> load_minio_stamps(const std::vector<std::string>& volumes);

// The space that MinIO's own files and these buckets take. Blocks.
std::uint64_t measure_minio_files(const std::vector<std::string>& volumes,
                                  std::vector<std::string> buckets);

}  // namespace predastore::features
