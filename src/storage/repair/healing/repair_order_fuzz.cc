#include "base/codec.h"
#include "digest/crc.h"
#include "repair/healing/repair_order.h"
#include "repair/healing/repair_settings.h"
#include "repair/jobs/copy_order.h"
#include "repair/maintenance/audit_state.h"
#include "repair/pass_position.h"

// What one node asks another: whatever is understood is said again in the same bytes.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  using namespace predastore::repair;
  const ByteSpan bytes{reinterpret_cast<const std::byte*>(data), size};
  if (const auto order = decode_repair_order(bytes)) {
    PREDA_ASSERT(as_text(bytes).starts_with(encode(*order)));
  }
  if (const auto answer = decode_repair_answer(bytes)) {
    PREDA_ASSERT(as_text(bytes).starts_with(encode(*answer)));
  }
  if (const auto order = decode_move_order(bytes)) {
    PREDA_ASSERT(as_text(bytes).starts_with(encode_move_order(*order)));
  }
  if (const auto order = decode_copy_order(bytes)) {
    PREDA_ASSERT(as_text(bytes).starts_with(encode_copy_order(*order)));
  }
  if (const auto copied = decode_copied_chunk(bytes)) {
    PREDA_ASSERT(as_text(bytes).starts_with(encode_copied_chunk(*copied)));
  }
  if (const auto list = OutageList::decode(as_text(bytes))) {
    PREDA_ASSERT(list->encode() == as_text(bytes));
  }
  if (const auto batch = decode_repair_batch(bytes)) {
    PREDA_ASSERT(as_text(bytes).starts_with(encode_repair_batch(*batch)));
  }
  if (const auto answers = decode_batch_answers(bytes)) {
    PREDA_ASSERT(as_text(bytes).starts_with(encode_batch_answers(*answers)));
  }
  if (const auto record = PassRecord::decode(as_text(bytes))) {
    PREDA_ASSERT(as_text(bytes).starts_with(record->encode()));
  }
  Encoder file;
  file.le(digest::crc32c(bytes)).raw(bytes);
  if (const auto state = decode_audit_state(as_bytes(file.str()))) {
    PREDA_ASSERT(encode_audit_state(*state) == file.str());
  }
  return 0;
}
