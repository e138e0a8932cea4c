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

}  // namespace predastore::meta
