#include "raft/snapshot_messages.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/codec.h"
#include "digest/crc.h"
#include "model/wire.h"
#include "raft/sealed.h"

namespace predastore::raft {
namespace {

constexpr std::string_view kManifestMagic = "PSN1";
constexpr std::string_view kSnapshotMagic = "PSP1";
constexpr std::uint8_t kRequestVersion = 1;
constexpr std::size_t kNameMaxBytes = 255;

Error nonsense(const char* what) {
  return make_error(ErrorCode::Corruption, std::string("invalid snapshot message: ") + what);
}

// index u64 | term u64 | configuration index u64 | configuration string
void encode_into(Encoder& out, const Snapshot& snapshot) {
  out.le(snapshot.index).le(snapshot.term).le(snapshot.configuration.index);
  out.string(encode_configuration(snapshot.configuration.configuration));
}

Result<Snapshot> decode_from(Decoder& in) {
  Snapshot snapshot;
  snapshot.index = in.le<std::uint64_t>();
  snapshot.term = in.le<std::uint64_t>();
  snapshot.configuration.index = in.le<std::uint64_t>();
  const auto text = in.string();
  if (!in.ok()) return nonsense("malformed header");
  PREDA_TRY(snapshot.configuration.configuration, decode_configuration(as_bytes(text)));
  if (snapshot.index == 0 || snapshot.term == 0 || snapshot.configuration.index > snapshot.index)
    return nonsense("index out of range");
  return snapshot;
}

bool is_plain_name(std::string_view name) {
  return !name.empty() && name.size() <= kNameMaxBytes && name != "." && name != ".." &&
         name.find('/') == std::string_view::npos && name.find('\0') == std::string_view::npos;
}

}  // namespace

// magic | crc of what follows | id u64 | snapshot | file count u32 | files, each: name string |
// size u64
std::string encode_manifest(const SnapshotManifest& manifest) {
  Encoder body;
  body.le(manifest.id);
  encode_into(body, manifest.snapshot);
  body.le(static_cast<std::uint32_t>(manifest.files.size()));
  for (const SnapshotFile& file : manifest.files) body.string(file.name).le(file.size_bytes);
  return sealed(kManifestMagic, body.str());
}

Result<SnapshotManifest> decode_manifest(ByteSpan bytes) {
  Decoder in = unsealed(kManifestMagic, bytes);
  SnapshotManifest manifest;
  manifest.id = in.le<std::uint64_t>();
  if (!in.ok() || manifest.id == 0) return nonsense("checksum mismatch");
  PREDA_TRY(manifest.snapshot, decode_from(in));
  const auto count = in.le<std::uint32_t>();
  if (!in.ok() || count > kSnapshotFilesMax || count > in.remaining() / (4 + 1 + 8))
    return nonsense("invalid file count");
  for (std::uint32_t i = 0; i < count && in.ok(); ++i) {
    SnapshotFile file;
    file.name = in.string();
    file.size_bytes = in.le<std::uint64_t>();
    if (!is_plain_name(file.name)) return nonsense("invalid file name");
    manifest.files.push_back(std::move(file));
  }
  if (!in.finished()) return nonsense("length mismatch");
  return manifest;
}

constexpr auto kSnapshotRequestFields = [](auto& io, auto& request) {
  io.version(kRequestVersion, "unsupported snapshot request version");
  io(request.group, request.id, request.index_min, request.file, request.offset_bytes,
     request.size_bytes);
  io.end();
  io.check(request.size_bytes <= kSnapshotPieceMaxBytes, "piece too large");
};

std::string encode_snapshot_request(const SnapshotRequest& request) {
  return wire::encode(kSnapshotRequestFields, request);
}

Result<SnapshotRequest> decode_snapshot_request(ByteSpan bytes) {
  return wire::decode<SnapshotRequest>(kSnapshotRequestFields, bytes, "invalid snapshot message");
}

// crc u32 | bytes
Buffer encode_piece(const Buffer& bytes) {
  Encoder out;
  out.le(digest::crc32(bytes)).raw(bytes);
  return Buffer::take(std::move(out).take());
}

Result<Buffer> decode_piece(const Buffer& answer) {
  Decoder in(answer);
  const auto crc = in.le<std::uint32_t>();
  if (!in.ok() || crc != digest::crc32(in.rest())) return nonsense("piece checksum mismatch");
  return answer.slice(sizeof(crc), answer.size() - sizeof(crc));
}

std::string encode_snapshot(const Snapshot& snapshot) {
  Encoder body;
  encode_into(body, snapshot);
  return sealed(kSnapshotMagic, body.str());
}

Result<Snapshot> decode_snapshot(ByteSpan bytes) {
  Decoder in = unsealed(kSnapshotMagic, bytes);
  PREDA_TRY(Snapshot snapshot, decode_from(in));
  if (!in.finished()) return nonsense("length mismatch");
  return snapshot;
}

}  // namespace predastore::raft
