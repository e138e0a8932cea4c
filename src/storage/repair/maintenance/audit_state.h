#pragma once

#include <cstdint>
#include <string>

#include "base/buffer.h"
#include "base/result.h"

namespace predastore::repair {

struct AuditPass {
  bool finds_missing = false;
  bool deletes_orphans = false;
  bool is_urgent = false;
  std::string after{};  // every chunk up to this key is done
  std::uint64_t layouts_scanned = 0;
  std::uint64_t chunks_compared = 0;
  std::uint64_t shards_missing = 0;

  bool is_active() const { return finds_missing || deletes_orphans; }
};

// What an audit keeps across restarts. An older or lost state only causes repeated work.
struct AuditState {
  AuditPass requested;
  std::string token;  // of the last request that had one
  AuditPass scheduled;
  // When the last complete passes ended, in milliseconds since 1970.
  std::int64_t swept_ms = 0;
  std::int64_t reconciled_ms = 0;
  // The counters in the metadata, as last seen.
  std::uint64_t reconcile_requests = 0;
  std::uint64_t sweep_requests = 0;
};

// The CRC-32C of the rest, a version byte, and the fields in the encoding of model/wire.h.
std::string encode_audit_state(const AuditState& state);
Result<AuditState> decode_audit_state(ByteSpan bytes);

}  // namespace predastore::repair
