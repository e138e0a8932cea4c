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
std::string aside_event(const pb::Feed& feed, const pb::Subscription& subscription,
                        std::uint64_t sequence);
}  // namespace keys

std::optional<pb::Feed> find_feed(StateView& view, std::uint64_t incarnation);
std::vector<pb::Feed> feeds_after(StateView& view, std::uint64_t incarnation,
                                  std::size_t count_max);
std::optional<pb::Change> find_change(StateView& view, const pb::Feed& feed,
                                      std::uint64_t sequence);
// A pending event of the subscription, in the feed or set aside.
std::optional<pb::Change> find_event(StateView& view, const pb::Feed& feed,
                                     const pb::Subscription& subscription, std::uint64_t sequence);
// The first event from `sequence` on that is set aside.
std::optional<pb::Change> next_aside_event(StateView& view, const pb::Feed& feed,
                                           const pb::Subscription& subscription,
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
// Whether the feed can shrink only by losing an event. `oldest` is its first row, if it has any.
bool is_held_by_backlog(const pb::Feed& feed, const std::optional<pb::Change>& oldest);
bool must_drop_event(const pb::Feed& feed, const std::optional<pb::Change>& oldest,
                     std::uint64_t bytes_max);
bool refuses_events(StateView& view, const pb::Feed& feed);

}  // namespace predastore::meta
