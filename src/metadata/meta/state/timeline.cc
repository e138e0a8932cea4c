#include "meta/state/timeline.h"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <optional>

#include "base/codec.h"
#include "base/text.h"
#include "digest/crc.h"
#include "digest/hash.h"

namespace predastore::meta {
namespace {

constexpr const char* kBranchRows = "Tb";
constexpr const char* kPeriodRows = "Tp";
constexpr std::int64_t kTimelinePeriodMs = 10'000;
constexpr std::int64_t kBranchingClockStepMs = 30'000;
constexpr std::size_t kTimelinePositionBytes = 40;

// An idle cluster keeps its position, because no other party can miss these commands.
bool is_outside_timeline(const pb::Proposal& proposal) {
  const pb::Command& command = proposal.command();
  return command.has_tick() || command.has_keep_alive() || command.has_open_session() ||
         command.has_set_voters();
}

// The rows form a ring, so none is ever deleted.
std::string span_row_key(const char* rows, std::uint64_t number) {
  return rows + keys::be64(number % kTimelineSpansMax);
}

// Derived from the entry and its times, because a snapshot with memory repeats random numbers.
std::uint64_t next_span_id(const pb::Timeline& timeline, std::string_view entry) {
  Encoder input;
  input.le(timeline.period().id()).le(timeline.length()).le(digest::crc64nvme(as_bytes(entry), 0));
  const auto hash = digest::sha256(input.str());
  return Decoder{as_bytes(hash)}.le<std::uint64_t>();
}

void begin_span(Transaction& txn, const char* rows, pb::TimelineSpan& span, std::uint64_t id) {
  span.set_end(txn.system.timeline().length());
  if (span.number() != 0)
    txn.state.view().put(kTopology, span_row_key(rows, span.number()), encode_record(span));
  span.clear_end();
  span.set_number(span.number() + 1);
  span.set_id(id);
  span.set_started_ms(txn.time_ms);
}

// Reads the number and the id of a span from `position`. No value if its row is overwritten.
std::optional<bool> span_reaches(StateView& view, const char* rows, const pb::TimelineSpan& current,
                                 Decoder& position, std::uint64_t length) {
  const auto number = position.be<std::uint64_t>();
  const auto id = position.be<std::uint64_t>();
  if (number >= current.number()) return number == current.number() && id == current.id();
  const auto ended = view.get_record<pb::TimelineSpan>(kTopology, span_row_key(rows, number));
  if (ended && ended->number() > number) return std::nullopt;
  return ended && ended->id() == id && length <= ended->end();
}

}  // namespace

void extend_timeline(Transaction& txn, const pb::Entry& entry, std::string_view bytes,
                     std::uint64_t term) {
  if (!txn.has_reached(feature::kTimeline) ||
      std::ranges::all_of(entry.proposals(), is_outside_timeline))
    return;
  pb::Timeline& timeline = *txn.system.mutable_timeline();
  const std::int64_t offset_ms = txn.time_ms - static_cast<std::int64_t>(txn.system.log_time_ms());
  // A snapshot with memory continues its term, but its clock steps when it is corrected.
  const bool is_new_branch =
      timeline.length() == 0 || term != timeline.term() ||
      entry.proposals(0).command().has_recover() ||
      std::abs(offset_ms - timeline.clock_offset_ms()) >= kBranchingClockStepMs;
  if (is_new_branch ||
      std::abs(txn.time_ms - timeline.period().started_ms()) >= kTimelinePeriodMs) {
    const std::uint64_t id = next_span_id(timeline, bytes);
    if (is_new_branch) begin_span(txn, kBranchRows, *timeline.mutable_branch(), id);
    begin_span(txn, kPeriodRows, *timeline.mutable_period(), id);
  }
  timeline.set_length(timeline.length() + 1);
  timeline.set_term(term);
  timeline.set_clock_offset_ms(offset_ms);
}

// length:8 branch_number:8 branch_id:8 period_number:8 period_id:8
std::string timeline_position(const pb::Timeline& timeline) {
  if (timeline.length() == 0) return {};
  std::string raw = keys::be64(timeline.length());
  for (const pb::TimelineSpan* span : {&timeline.branch(), &timeline.period()})
    raw += keys::be64(span->number()) + keys::be64(span->id());
  return to_hex(as_bytes(raw));
}

bool timeline_contains(StateView& view, const pb::Timeline& timeline, std::string_view position) {
  const std::string raw = from_hex(position).value_or("");
  if (raw.size() != kTimelinePositionBytes) return false;
  Decoder in{as_bytes(raw)};
  const auto length = in.be<std::uint64_t>();
  // Periods are overwritten within days. The branch then decides alone.
  return length <= timeline.length() &&
         span_reaches(view, kBranchRows, timeline.branch(), in, length).value_or(false) &&
         span_reaches(view, kPeriodRows, timeline.period(), in, length).value_or(true);
}

}  // namespace predastore::meta
