#pragma once

#include <cstdint>

// When replication sends, and what it may replace or delete. Pure.
namespace predastore::push {

// The current object of a key at the destination.
enum class Occupant : std::uint8_t {
  none,
  own_replica,
  replica_of_other_key,     // the destination stores a//b as a/b
  replica_of_other_bucket,  // as after an import or a promotion
  unlabeled_version,        // may be a replica, and loses no data if it is replaced
  unlabeled_object,         // may be a replica
  bare_folder,
  other_data,
};
enum class Consent : std::uint8_t { none, overwrite };  // `replication resume --overwrite`
enum class Intent : std::uint8_t {
  write,
  remove,
  remove_for_deleted_bucket,  // other replicas may be those of its successor
  remove_misnamed,            // the destination has stored /a as a, which blocks the key a
};
enum class Verdict : std::uint8_t { proceed, leave, needs_consent };

constexpr Verdict decide_change(Intent intent, Occupant occupant, Consent consent) {
  const auto only_if = [](bool is_safe) { return is_safe ? Verdict::proceed : Verdict::leave; };
  const bool overwrites = consent == Consent::overwrite;
  const bool is_own = occupant == Occupant::own_replica;
  // With consent, the replica of a can take that place at any time.
  if (intent == Intent::remove_misnamed) return only_if(is_own && !overwrites);
  if (intent == Intent::remove_for_deleted_bucket) return only_if(is_own);
  const bool writes = intent == Intent::write;
  const Verdict by_consent = overwrites ? Verdict::proceed : Verdict::needs_consent;
  switch (occupant) {
    case Occupant::own_replica:
    case Occupant::unlabeled_version: return Verdict::proceed;
    case Occupant::none:
    case Occupant::bare_folder: return only_if(writes);
    case Occupant::unlabeled_object: return by_consent;
    case Occupant::replica_of_other_bucket: return writes ? by_consent : only_if(overwrites);
    case Occupant::other_data: return writes ? by_consent : Verdict::leave;
    case Occupant::replica_of_other_key: break;
  }
  return Verdict::leave;
}

// What a sender has observed of its destination. A pause is stored, and applies in any state.
enum class SenderState : std::uint8_t {
  unchecked,  // needs a probe
  sending,
  unreachable,  // a probe has failed
  rejected,     // a write has failed; only another write shows the end of this outage
  retrying,     // sends again after `rejected`, and still reports the error
  stopped,
};
enum class SenderEvent : std::uint8_t {
  probe_passed,
  probe_objected,
  probe_failed,
  write_failed,
  outage_ended
};

constexpr bool may_send(SenderState state) {
  return state == SenderState::sending || state == SenderState::retrying;
}
constexpr bool awaits_write(SenderState state) {
  return state == SenderState::rejected || state == SenderState::retrying;
}

constexpr SenderState next_state(SenderState state, SenderEvent event) {
  using enum SenderState;
  if (state == stopped) return state;
  switch (event) {
    case SenderEvent::probe_passed: return awaits_write(state) ? retrying : sending;
    case SenderEvent::probe_objected: return awaits_write(state) ? rejected : unchecked;
    case SenderEvent::probe_failed: return unreachable;
    case SenderEvent::write_failed: return rejected;
    case SenderEvent::outage_ended: return may_send(state) ? sending : unchecked;
  }
  return state;
}

}  // namespace predastore::push
