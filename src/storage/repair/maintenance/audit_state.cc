#include "repair/maintenance/audit_state.h"

#include "digest/crc.h"
#include "model/wire.h"
#include "repair/maintenance/own_shards.h"

namespace predastore::repair {

constexpr auto kAuditStateFields = [](auto& io, auto& state) {
  io.version(1, "unknown version of the audit state");
  for (auto* pass : {&state.requested, &state.scheduled}) {
    io.flags(pass->finds_missing, pass->deletes_orphans, pass->is_urgent);
    io(pass->after, pass->layouts_scanned, pass->chunks_compared, pass->shards_missing);
    io.check(pass->after.empty() || last_shard_of(pass->after).has_value());
  }
  io(state.token, state.swept_ms, state.reconciled_ms, state.reconcile_requests,
     state.sweep_requests);
  io.check(state.swept_ms >= 0 && state.reconciled_ms >= 0);
  io.end();
};

std::string encode_audit_state(const AuditState& state) {
  const std::string fields = wire::encode(kAuditStateFields, state);
  Encoder out;
  out.le(digest::crc32c(as_bytes(fields)));
  return std::move(out).take() + fields;
}

Result<AuditState> decode_audit_state(ByteSpan bytes) {
  Decoder in{bytes};
  const auto crc = in.le<std::uint32_t>();
  if (!in.ok() || crc != digest::crc32c(bytes.subspan(sizeof(crc))))
    return make_error(ErrorCode::Corruption, "checksum mismatch in the audit state");
  return wire::decode<AuditState>(kAuditStateFields, bytes.subspan(sizeof(crc)),
                                  "malformed audit state");
}

}  // namespace predastore::repair
