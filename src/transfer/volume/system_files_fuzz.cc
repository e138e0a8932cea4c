// The parsers of the files in .minio.sys must not crash, and parts must add up to their object.
#include "volume/file_volume.h"
#include "volume/system_files.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore::volume;
  const std::string text{reinterpret_cast<const char*>(data), size};
  (void)parse_bucket_metadata(text);
  for (const char* path : {"service-accounts/k/identity.json", "policies/p/policy.json"})
    (void)export_identities({{path, text}});
  Version version{.size_bytes = 100};
  (void)apply_fs_json(text, version);
  std::uint64_t size_bytes = 0;
  for (const Part& part : version.parts) size_bytes += part.size_bytes;
  PREDA_ASSERT(version.parts.empty() || size_bytes == version.size_bytes);
  return 0;
}
