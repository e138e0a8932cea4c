#include "raft/copies/copy_record.h"

#include <algorithm>
#include <utility>

#include "base/codec.h"
#include "raft/sealed.h"

namespace predastore::raft {
namespace {

constexpr std::string_view kRecordMagic = "PSC1";
constexpr std::string_view kIdMagic = "PSD1";
constexpr std::string_view kCommitMarkMagic = "PSK1";
constexpr std::string_view kChecksumsMagic = "PSU1";
constexpr std::size_t kNamesMax = 64;

Error damaged(const char* what) {
  return make_error(ErrorCode::Corruption, std::string("corrupt metadata quorum record: ") + what);
}

Result<Decoder> open_record(std::string_view magic, ByteSpan bytes) {
  const auto found = as_text(bytes.first(std::min(bytes.size(), magic.size())));
  const Decoder in = unsealed(found, bytes);
  if (!in.ok() || found.substr(0, 3) != magic.substr(0, 3)) return damaged("checksum mismatch");
  if (found != magic)
    return make_error(ErrorCode::Unsupported, "unsupported metadata quorum record version");
  return in;
}

void encode_names(Encoder& out, const std::vector<CopyName>& names) {
  out.le(static_cast<std::uint32_t>(names.size()));
  for (const CopyName& name : names) out.le(name.id).string(name.place);
}

Result<std::vector<CopyName>> decode_names(Decoder& in) {
  const auto count = in.le<std::uint32_t>();
  if (!in.ok() || count > kNamesMax) return damaged("too many names");
  std::vector<CopyName> names;
  for (std::uint32_t i = 0; i < count && in.ok(); ++i) {
    CopyName name;
    name.id = in.le<std::uint64_t>();
    name.place = in.string();
    if (name.id == 0) return damaged("missing id");
    names.push_back(std::move(name));
  }
  return names;
}

}  // namespace

// magic | crc of what follows | cluster id, 16 bytes | node u64 | id u64 | promised u64 | run u64 |
// step u64 | witnesses | whole copies; both: count u32, each: id u64 | place string
std::string encode_copy_record(const CopyRecord& record) {
  PREDA_ASSERT(record.agreed.witnesses.size() <= kNamesMax);
  Encoder body;
  body.raw(record.cluster.span()).le(record.node.value()).le(record.id).le(record.promised);
  body.le(record.agreed.run).le(record.agreed.step);
  encode_names(body, record.agreed.witnesses);
  encode_names(body, record.agreed.whole);
  return sealed(kRecordMagic, body.str());
}

Result<CopyRecord> decode_copy_record(ByteSpan bytes) {
  PREDA_TRY(Decoder in, open_record(kRecordMagic, bytes));
  CopyRecord record;
  const ByteSpan cluster = in.raw(sizeof(ClusterId));
  if (!in.ok()) return damaged("length mismatch");
  record.cluster = ClusterId::from(cluster);
  record.node = NodeId{in.le<std::uint64_t>()};
  record.id = in.le<std::uint64_t>();
  record.promised = in.le<std::uint64_t>();
  record.agreed.run = in.le<std::uint64_t>();
  record.agreed.step = in.le<std::uint64_t>();
  PREDA_TRY(record.agreed.witnesses, decode_names(in));
  PREDA_TRY(record.agreed.whole, decode_names(in));
  if (!in.finished()) return damaged("length mismatch");
  if (record.id == 0) return damaged("missing id");
  return record;
}

std::string encode_copy_id(std::uint64_t id) {
  Encoder body;
  body.le(id);
  return sealed(kIdMagic, body.str());
}

Result<std::uint64_t> decode_copy_id(ByteSpan bytes) {
  PREDA_TRY(Decoder in, open_record(kIdMagic, bytes));
  const auto id = in.le<std::uint64_t>();
  if (!in.finished() || id == 0) return damaged("missing id");
  return id;
}

std::string encode_commit_mark(const CommitMark& mark) {
  Encoder body;
  body.le(mark.replica).le(mark.index).le(mark.term).le(mark.checksum);
  return sealed(kCommitMarkMagic, body.str());
}

Result<CommitMark> decode_commit_mark(ByteSpan bytes) {
  PREDA_TRY(Decoder in, open_record(kCommitMarkMagic, bytes));
  CommitMark mark;
  mark.replica = in.le<std::uint64_t>();
  mark.index = in.le<std::uint64_t>();
  mark.term = in.le<std::uint64_t>();
  mark.checksum = in.le<std::uint64_t>();
  if (!in.finished()) return damaged("invalid length");
  return mark;
}

std::string encode_state_checksums(const std::vector<std::uint64_t>& checksums) {
  Encoder body;
  for (const std::uint64_t checksum : checksums) body.le(checksum);
  return sealed(kChecksumsMagic, body.str());
}

Result<std::vector<std::uint64_t>> decode_state_checksums(ByteSpan bytes) {
  PREDA_TRY(Decoder in, open_record(kChecksumsMagic, bytes));
  std::vector<std::uint64_t> checksums;
  while (in.ok() && !in.finished()) checksums.push_back(in.le<std::uint64_t>());
  if (!in.ok()) return damaged("invalid length");
  return checksums;
}

}  // namespace predastore::raft
