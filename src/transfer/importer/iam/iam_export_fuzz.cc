#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "importer/directory/server_config.h"
#include "importer/iam/iam_export.h"

namespace importer = predastore::importer;

// The input is a configuration, an archive, and also the files of one, a line each. Every rejection
// has a reason.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view text{reinterpret_cast<const char*>(data), size};
  for (const auto& loss : importer::parse_server_config(text).losses)
    PREDA_ASSERT(loss.first.find('\n') == std::string::npos);
  auto files = importer::expand_zip_archive(text);
  if (!files) {
    PREDA_ASSERT(files.error().code == predastore::ErrorCode::InvalidArgument);
    files = importer::ArchiveFiles{};
    for (const char* name : {"policies", "users", "groups", "svcaccts", "user_mappings",
                             "group_mappings", "stsuser_mappings"}) {
      const std::size_t end = std::min(text.find('\n'), text.size());
      (*files)[std::string{"iam-assets/"} + name + ".json"] = text.substr(0, end);
      text.remove_prefix(std::min(end + 1, text.size()));
    }
  }
  const auto parsed = importer::parse_iam_export(*files);
  PREDA_ASSERT(parsed || (parsed.error().code == predastore::ErrorCode::InvalidArgument &&
                          parsed.error().detail.find("iam-assets/") != std::string::npos));
  return 0;
}
