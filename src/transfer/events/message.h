#pragma once

#include <span>
#include <string>
#include <string_view>

#include "events/target.h"
#include "meta/feed.h"

namespace predastore::meta::pb {
class Change;
}

namespace predastore::events {

// meta::Cause::principal is this or the caller's ARN.
inline constexpr const char* kAnonymousPrincipal = "Anonymous";
// MinIO's "configurationId", for listeners and for rules without an id.
inline constexpr const char* kMinioRuleId = "Config";

// The name without "s3:", such as "ObjectCreated:Put".
std::string_view event_name(meta::ChangeKind kind, MessageFormat dialect = MessageFormat::aws);
// The kinds that a name such as "s3:ObjectCreated:*" selects. No value for an unknown name; an
// empty set for a known event that never occurs here. MinIO counts changes of tags and locks as
// creations, and expirations as removals.
std::optional<meta::ChangeKinds> parse_event_name(std::string_view name,
                                                  MessageFormat dialect = MessageFormat::aws);

// Era and sequence number in hexadecimal, with a fixed width.
std::string sequencer_of(const meta::pb::Change& change);

// One element of "Records", as JSON.
std::string format_record(const meta::pb::Feed& feed, const meta::pb::Change& change,
                          std::string_view rule_id, MessageFormat format);
// The same for MinIO's listeners: with a key that is not URL-encoded. The caller has removed the
// fields that the listener may not see.
std::string format_listener_record(const meta::pb::Feed& feed, const meta::pb::Change& change);
// The message for one or more events of a subscription. A test event is always alone.
std::string format_message(const meta::pb::Feed& feed,
                           std::span<const meta::pb::Change* const> changes,
                           std::uint32_t subscription, MessageFormat format);

}  // namespace predastore::events
