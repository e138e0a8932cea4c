#include "meta/versions.h"

#include <fmt/format.h>

#include <charconv>
#include <string_view>

namespace predastore::meta {
namespace {

constexpr std::string_view kMarkerDetail = "delete marker ";

}  // namespace

Error delete_marker_error(const DeleteMarker& marker) {
  return make_error(ErrorCode::NotFound, fmt::format("{}{} {}", kMarkerDetail,
                                                     marker.last_modified_ms, marker.version_id));
}

std::optional<DeleteMarker> delete_marker_in(const Error& error) {
  if (error.code != ErrorCode::NotFound || !error.detail.starts_with(kMarkerDetail))
    return std::nullopt;
  DeleteMarker marker;
  const char* end = error.detail.data() + error.detail.size();
  const auto [rest, failure] =
      std::from_chars(error.detail.data() + kMarkerDetail.size(), end, marker.last_modified_ms);
  if (failure != std::errc{} || rest == end) return std::nullopt;
  marker.version_id.assign(rest + 1, end);
  return marker;
}

}  // namespace predastore::meta
