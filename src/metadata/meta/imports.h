#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <string_view>

// While a bucket is being imported, its record has an import epoch. Apply then accepts changes to
// its objects, versioning, Object Lock and lifecycle rules only from commands with that epoch
// (WriteDeadline::import_epoch). A new epoch fences the workers that have the old one.
//
//   BeginImport    sets the epoch of an empty bucket, stores both documents, and starts the job
//   UpdateImport   stores progress and differences, and may advance the epoch
//   ImportVersion  stores a version with its id, position, time, ETag and lock
//   EndImport      clears the epoch, and deletes the spec
namespace predastore::meta {

// The id of a page in settings::kImportDifferences.
inline std::string difference_page_id(std::string_view bucket, std::uint32_t page) {
  return fmt::format("{}/{:010}", bucket, page);
}

}  // namespace predastore::meta
