#include "activity/messages.h"

#include <algorithm>
#include <array>

#include "base/codec.h"
#include "base/text.h"

namespace predastore::activity {
namespace {

constexpr std::array kRecordStrings{
    &TraceRecord::request_id,    &TraceRecord::operation, &TraceRecord::method,
    &TraceRecord::bucket,        &TraceRecord::key,       &TraceRecord::user,
    &TraceRecord::access_key_id, &TraceRecord::client,    &TraceRecord::error};
constexpr std::array kFilterStrings{&TraceFilter::bucket, &TraceFilter::prefix, &TraceFilter::user,
                                    &TraceFilter::operation};
constexpr std::array kCounterNumbers{&Counters::requests, &Counters::bytes,
                                     &Counters::client_errors, &Counters::server_errors};
// Far beyond any clock. It keeps the arithmetic on slot numbers from overflowing.
constexpr std::uint64_t kSlotNumberMax = std::uint64_t{1} << 48;

Error malformed_message(const char* name) {
  return make_error(ErrorCode::Corruption, std::string{"malformed "} + name);
}

void write_counters(Encoder& out, const Counters& counters) {
  for (const auto number : kCounterNumbers) out.le(counters.*number);
  const auto& buckets = counters.latency.buckets;
  out.le(static_cast<std::uint8_t>(std::ssize(buckets) - std::ranges::count(buckets, 0U)));
  for (std::size_t i = 0; i < buckets.size(); ++i) {
    if (buckets[i] != 0) out.le(static_cast<std::uint8_t>(i)).le(buckets[i]);
  }
}

bool read_counters(Decoder& in, Counters& counters) {
  for (const auto number : kCounterNumbers) counters.*number = in.le<std::uint64_t>();
  for (auto left = in.le<std::uint8_t>(); left > 0; --left) {
    const std::size_t index = in.le<std::uint8_t>();
    if (index >= LatencyHistogram::kBucketCount) return false;
    counters.latency.buckets[index] = in.le<std::uint32_t>();
  }
  return in.ok();
}

TracePosition read_position(Decoder& in) {
  TracePosition position;
  position.queue = in.le<std::uint64_t>();
  position.sequence = in.le<std::uint64_t>();
  return position;
}

}  // namespace

std::string encode_slot_report(const SlotReport& report) {
  Encoder out;
  out.le(static_cast<std::uint64_t>(report.current));
  out.le(static_cast<std::uint16_t>(report.slots.size()));
  for (const Slot& slot : report.slots) {
    out.le(static_cast<std::uint16_t>(report.current - slot.number));
    for (const Counters& counters : slot.classes) write_counters(out, counters);
  }
  return std::move(out).take();
}

Result<SlotReport> decode_slot_report(ByteSpan bytes) {
  Decoder in{bytes};
  const auto current = in.le<std::uint64_t>();
  const std::size_t count = in.le<std::uint16_t>();
  if (current > kSlotNumberMax || count > kSlotCount) return malformed_message("activity report");
  SlotReport report{static_cast<SlotNumber>(current), std::vector<Slot>(count)};
  for (Slot& slot : report.slots) {
    const std::uint16_t age = in.le<std::uint16_t>();
    if (age == 0 || age > kSlotCount) return malformed_message("activity report");
    slot.number = report.current - age;
    for (Counters& counters : slot.classes) {
      if (!read_counters(in, counters)) return malformed_message("activity report");
    }
  }
  if (!in.ok()) return malformed_message("activity report");
  return report;
}

std::string encode_trace_read(const TraceRead& request) {
  Encoder out;
  for (const auto text : kFilterStrings) out.string(request.filter.*text);
  out.le(static_cast<std::uint8_t>(request.filter.is_errors_only));
  out.le(request.filter.duration_min_ms);
  out.le(request.position.queue).le(request.position.sequence);
  out.le(request.records_max).le(request.text_bytes_max);
  return std::move(out).take();
}

Result<TraceRead> decode_trace_read(ByteSpan bytes) {
  Decoder in{bytes};
  TraceRead request;
  for (const auto text : kFilterStrings) request.filter.*text = in.string();
  request.filter.is_errors_only = in.le<std::uint8_t>() != 0;
  request.filter.duration_min_ms = in.le<std::uint64_t>();
  request.position = read_position(in);
  request.records_max = in.le<std::uint32_t>();
  request.text_bytes_max = in.le<std::uint32_t>();
  if (!in.ok()) return malformed_message("trace request");
  return request;
}

std::string encode_trace_batch(const TraceBatch& batch) {
  Encoder out;
  out.le(batch.next.queue).le(batch.next.sequence).le(batch.dropped);
  out.le(static_cast<std::uint8_t>(batch.has_more));
  out.le(static_cast<std::uint32_t>(batch.records.size()));
  for (const TraceRecord& record : batch.records) {
    out.le(static_cast<std::uint64_t>(record.time_ms));
    for (const auto text : kRecordStrings) out.string(record.*text);
    out.le(record.status).le(record.duration_us).le(record.received_bytes).le(record.sent_bytes);
  }
  return std::move(out).take();
}

Result<TraceBatch> decode_trace_batch(ByteSpan bytes) {
  Decoder in{bytes};
  TraceBatch batch{read_position(in)};
  batch.dropped = in.le<std::uint64_t>();
  batch.has_more = in.le<std::uint8_t>() != 0;
  for (auto left = in.le<std::uint32_t>(); left > 0 && in.ok(); --left) {
    TraceRecord& record = batch.records.emplace_back();
    record.time_ms = static_cast<std::int64_t>(in.le<std::uint64_t>());
    for (const auto text : kRecordStrings) record.*text = in.string();
    record.status = in.le<std::uint32_t>();
    record.duration_us = in.le<std::uint64_t>();
    record.received_bytes = in.le<std::uint64_t>();
    record.sent_bytes = in.le<std::uint64_t>();
  }
  if (!in.ok()) return malformed_message("trace response");
  return batch;
}

std::string encode_trace_cursor(const TraceCursor& cursor) {
  Encoder out;
  for (const auto& [node, position] : cursor)
    out.le(node.value()).le(position.queue).le(position.sequence);
  return to_base64(as_bytes(out.str()));
}

Result<TraceCursor> decode_trace_cursor(std::string_view text) {
  TraceCursor cursor;
  if (text.empty()) return cursor;
  if (const std::optional<std::string> bytes = from_base64(text)) {
    Decoder in{as_bytes(*bytes)};
    while (in.ok() && in.remaining() > 0) {
      const NodeId node{in.le<std::uint64_t>()};
      cursor[node] = read_position(in);
    }
    if (in.ok()) return cursor;
  }
  return make_error(ErrorCode::InvalidArgument,
                    "invalid trace cursor: pass the cursor of the previous response, or none");
}

}  // namespace predastore::activity
