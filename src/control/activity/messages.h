#pragma once

#include <map>
#include <string>
#include <string_view>

#include "activity/recorder.h"
#include "activity/tracer.h"
#include "base/buffer.h"
#include "model/ids.h"

// The formats are in docs/internals/formats/node_messages.md. Decoders fail with Corruption.
namespace predastore::activity {

std::string encode_slot_report(const SlotReport& report);
Result<SlotReport> decode_slot_report(ByteSpan bytes);

std::string encode_trace_read(const TraceRead& request);
Result<TraceRead> decode_trace_read(ByteSpan bytes);

std::string encode_trace_batch(const TraceBatch& batch);
Result<TraceBatch> decode_trace_batch(ByteSpan bytes);

// Held by the client, so that any node can continue a trace.
using TraceCursor = std::map<NodeId, TracePosition>;
std::string encode_trace_cursor(const TraceCursor& cursor);
Result<TraceCursor> decode_trace_cursor(std::string_view text);  // InvalidArgument

}  // namespace predastore::activity
