#include "base/assert.h"
#include "raft/copies/copy_record.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  const ByteSpan bytes{reinterpret_cast<const std::byte*>(data), size};
  const auto record = raft::decode_copy_record(bytes);
  if (record) {
    PREDA_ASSERT(raft::encode_copy_record(*record) == as_text(bytes));
  }
  (void)raft::decode_copy_id(bytes);
  if (const auto mark = raft::decode_commit_mark(bytes)) {
    PREDA_ASSERT(raft::encode_commit_mark(*mark) == as_text(bytes));
  }
  if (const auto checksums = raft::decode_state_checksums(bytes)) {
    PREDA_ASSERT(raft::encode_state_checksums(*checksums) == as_text(bytes));
  }
  return 0;
}
