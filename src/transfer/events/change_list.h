#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/json/codec.h"

// The response to `GET /BUCKET?changes`. See docs/reference/events.md.
namespace predastore::events {

inline constexpr std::uint32_t kListedChangesMax = 1000;

struct ListedChange {
  std::string event{};
  std::string key{};
  std::string sequencer{};
  std::string time{};
  std::optional<std::uint64_t> size{};
  std::optional<std::string> etag{};
  std::optional<std::string> version_id{};
  std::optional<bool> is_delete_marker{};
};
BOOST_DESCRIBE_STRUCT(ListedChange, (),
                      (event, key, sequencer, time, size, etag, version_id, is_delete_marker))

struct ChangeList {
  std::vector<ListedChange> changes{};
  std::string token{};
  bool is_truncated = false;
};
BOOST_DESCRIBE_STRUCT(ChangeList, (), (changes, token, is_truncated))

}  // namespace predastore::events
