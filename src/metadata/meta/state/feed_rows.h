#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "meta/feed.h"
#include "meta/feed.pb.h"
#include "meta/state/view.h"

// The rows of change feeds, all in the family `completed`. Changes are read by number, so no reader
// passes over the tombstones of delivered ones.
namespace predastore::meta {

namespace keys {
std::string feed(std::uint64_t incarnation);
std::string feed_rules(std::uint64_t incarnation);
std::string feed_change(std::uint64_t incarnation, std::uint64_t sequence);
}  // namespace keys

std::optional<pb::Feed> find_feed(StateView& view, std::uint64_t incarnation);
std::vector<pb::Feed> feeds_after(StateView& view, std::uint64_t incarnation,
                                  std::size_t count_max);
std::optional<pb::Change> find_change(StateView& view, const pb::Feed& feed,
                                      std::uint64_t sequence);
// What a row counts towards the limit of its feed.
std::uint64_t stored_bytes_of(const pb::Change& change);

// Whether the change awaits delivery.
bool is_pending(const pb::Subscription& subscription, const pb::Change& change);
bool is_pending(const pb::Feed& feed, const pb::Change& change);
bool is_watch_expired(const pb::Feed& feed, std::uint64_t log_time_ms);
// Whether the feed's oldest row must go: nobody needs it, or the feed exceeds `bytes_max`.
bool is_trimmable(const pb::Feed& feed, const pb::Change& oldest, std::uint64_t bytes_max,
                  std::uint64_t log_time_ms);
bool refuses_events(StateView& view, const pb::Feed& feed);

}  // namespace predastore::meta
