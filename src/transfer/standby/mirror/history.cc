#include "standby/mirror/history.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/codec.h"
#include "base/text.h"
#include "digest/hash.h"

namespace predastore::standby {
namespace {

using HistoryEntries = std::vector<History::Entry>;

NamedValues values_after(const HistoryEntries& entries, std::size_t count) {
  NamedValues values;
  for (const History::Entry& entry : std::span{entries}.first(count)) {
    for (const auto& [name, value] : entry.changes) {
      if (value)
        values[name] = *value;
      else
        values.erase(name);
    }
  }
  return values;
}

History::Changes changes_between(const NamedValues& before, const NamedValues& after) {
  History::Changes changes;
  for (const auto& [name, value] : before) {
    if (!after.contains(name)) changes[name] = std::nullopt;
  }
  for (const auto& [name, value] : after) {
    const auto old = before.find(name);
    if (old == before.end() || old->second != value) changes[name] = value;
  }
  return changes;
}

void merge_entries(HistoryEntries& entries, std::size_t first, std::size_t last) {
  History::Changes changes =
      changes_between(values_after(entries, first), values_after(entries, last + 1));
  entries[last] = {0, entries[first].from_ms, entries[last].to_ms, std::move(changes)};
  entries.erase(entries.begin() + static_cast<std::ptrdiff_t>(first),
                entries.begin() + static_cast<std::ptrdiff_t>(last));
}

// Without the initial state, and without the two entries that an overflow would merge.
std::size_t settled_bytes(const HistoryEntries& entries) {
  std::size_t size_bytes = 0;
  for (std::size_t i = 1; i + 2 < entries.size(); ++i) {
    for (const auto& [name, value] : entries[i].changes)
      size_bytes += name.size() + (value ? value->size() : 0);
  }
  return size_bytes;
}

std::size_t closest_pair(const HistoryEntries& entries) {
  const auto span_ms = [&](std::size_t i) { return entries[i + 1].to_ms - entries[i].from_ms; };
  std::size_t closest = 1;
  for (std::size_t i = 2; i + 1 < entries.size(); ++i) {
    if (span_ms(i) <= span_ms(closest)) closest = i;
  }
  return closest;
}

}  // namespace

History::State History::state_at(std::int64_t time_ms) const {
  std::size_t count = 0;
  while (count < entries.size() && (time_ms == 0 || entries[count].to_ms <= time_ms)) ++count;
  const bool is_exact = count == entries.size() || time_ms < entries[count].from_ms;
  if (!is_exact && count == 0) count = 1;  // before the horizon: the oldest state that is known
  return {values_after(entries, count), is_exact};
}

bool History::has_changed_after(std::int64_t time_ms,
                                bool (*is_selected)(std::string_view name)) const {
  return std::ranges::any_of(entries, [&](const Entry& entry) {
    if (entry.to_ms <= time_ms) return false;
    if (entry.from_ms != entry.to_ms) return true;  // merged changes can cancel each other
    const auto is_relevant = [is_selected](const auto& change) {
      return is_selected(change.first);
    };
    return &entry != &entries.front() && std::ranges::any_of(entry.changes, is_relevant);
  });
}

void History::append(const NamedValues& values, std::int64_t time_ms, std::int64_t horizon_ms) {
  if (!entries.empty()) time_ms = std::max(time_ms, entries.back().to_ms);
  Changes changes = changes_between(values_after(entries, entries.size()), values);
  entries.push_back({0, time_ms, time_ms, std::move(changes)});

  std::size_t expired = 0;
  while (expired < entries.size() && entries[expired].to_ms <= horizon_ms) ++expired;
  if (expired > 1) merge_entries(entries, 0, expired - 1);
  if (settled_bytes(entries) > kChangesMaxBytes)
    merge_entries(entries, entries.size() - 2, entries.size() - 1);
  if (entries.size() > kEntriesMax) {
    const std::size_t first = closest_pair(entries);
    merge_entries(entries, first, first + 1);
  }
}

std::string encode_changes(const History::Changes& changes) {
  Encoder encoder;
  for (const auto& [name, value] : changes)
    encoder.string(name).le(static_cast<std::uint8_t>(value ? 1 : 0)).string(value.value_or(""));
  return std::move(encoder).take();
}

std::optional<History::Changes> decode_changes(std::string_view stored) {
  History::Changes changes;
  Decoder decoder{as_bytes(stored)};
  while (!decoder.finished()) {
    std::optional<std::string>& change = changes[std::string{decoder.string()}];
    const auto has_value = decoder.le<std::uint8_t>();
    change = decoder.string();
    if (!decoder.ok() || has_value > 1) return std::nullopt;
    if (has_value == 0) change.reset();
  }
  return changes;
}

std::string digest_of(const NamedValues& values) {
  Encoder encoder;
  for (const auto& [name, value] : values) encoder.string(name).string(value);
  return to_hex(as_bytes(digest::sha256(encoder.str())));
}

}  // namespace predastore::standby
