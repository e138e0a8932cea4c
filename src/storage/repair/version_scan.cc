#include "repair/version_scan.h"

#include <utility>

namespace predastore::repair {

VersionScan::VersionScan(meta::ObjectService& meta, std::string bucket, std::string after_key,
                         std::uint32_t page_size)
    : meta_(meta), completed_key_(after_key), last_key_(after_key) {
  query_.bucket = std::move(bucket);
  query_.key_marker = std::move(after_key);
  query_.max_entries = page_size;
  query_.includes_retained = true;
}

Task<Result<std::vector<meta::ListedVersion>>> VersionScan::next(Instant deadline) {
  PREDA_CO_TRY(meta::VersionPage page, co_await meta_.list_versions(query_, deadline));
  std::vector<meta::ListedVersion> versions;
  for (meta::ListedVersion& version : page.versions) {
    if (version.key != last_key_) completed_key_ = std::exchange(last_key_, version.key);
    if (!version.record.is_delete_marker) versions.push_back(std::move(version));
  }
  is_done_ = !page.is_truncated;
  if (is_done_) completed_key_ = last_key_;
  query_.key_marker = std::move(page.next_key_marker);
  query_.version_id_marker = std::move(page.next_version_id_marker);
  co_return versions;
}

}  // namespace predastore::repair
