#include "meta/versions.h"

#include <fmt/format.h>

#include <charconv>
#include <string_view>

#include "base/reason.h"

namespace predastore::meta {

Error delete_marker_error(const DeleteMarker& marker) {
  return make_error(Reason::delete_marker,
                    fmt::format("{} {}", marker.last_modified_ms, marker.version_id));
}

std::optional<DeleteMarker> delete_marker_in(const Error& error) {
  if (reason_of(error) != Reason::delete_marker) return std::nullopt;
  DeleteMarker marker;
  const std::string_view text = argument_of(error);
  const char* end = text.data() + text.size();
  const auto [rest, failure] = std::from_chars(text.data(), end, marker.last_modified_ms);
  if (failure != std::errc{} || rest == end) return std::nullopt;
  marker.version_id.assign(rest + 1, end);
  return marker;
}

// XML cannot carry the leading zero byte, so no imported version has such an id.
std::string retained_marker(RetainedId id) { return '\0' + std::to_string(id.value()); }

std::optional<RetainedId> retained_id_in(std::string_view marker) {
  std::uint64_t id = 0;
  if (!marker.starts_with('\0') ||
      std::from_chars(marker.data() + 1, marker.data() + marker.size(), id).ec != std::errc{})
    return std::nullopt;
  return RetainedId{id};
}

Error closed_bucket_error(const BucketRecord& bucket) {
  return make_error(bucket.is_standby ? Reason::bucket_standby : Reason::bucket_importing);
}

}  // namespace predastore::meta
