#include "journal/format/fragment.h"

#include <algorithm>
#include <utility>

#include "base/codec.h"
#include "digest/crc.h"
#include "erasure/codec.h"

namespace predastore::journal {
namespace {

std::uint64_t checksum_of(const ClusterId& cluster, const FragmentName& name, ByteSpan bytes) {
  const std::string identity = Encoder{}.raw(cluster.span()).string(file_name_of(name)).str();
  return digest::crc64nvme(bytes, digest::crc64nvme(as_bytes(identity)));
}

std::size_t offset_of(const PieceName& name, std::size_t role) {
  return std::min<std::size_t>(name.size_bytes, role * name.fragment_bytes());
}

// The last data fragments can be shorter than the others.
std::size_t length_of(const PieceName& name, std::size_t role) {
  if (role >= name.rs.data_shards) return name.fragment_bytes();
  return offset_of(name, role + 1) - offset_of(name, role);
}

}  // namespace

std::vector<BufferChain> split_piece(const ClusterId& cluster, const PieceName& name,
                                     const Buffer& piece) {
  std::vector<Buffer> fragments;
  for (std::size_t role = 0; role < name.rs.data_shards; ++role)
    fragments.push_back(piece.slice(offset_of(name, role), length_of(name, role)));
  const std::vector<ByteSpan> data(fragments.begin(), fragments.end());
  std::vector<MutableBuffer> parity;
  std::vector<MutableByteSpan> parity_bytes;
  for (std::size_t i = 0; i < name.rs.parity_shards; ++i)
    parity_bytes.push_back(parity.emplace_back(name.fragment_bytes()).bytes());
  if (!parity.empty()) erasure::Codec{name.rs}.encode(data, parity_bytes);
  for (MutableBuffer& each : parity) fragments.push_back(std::move(each).freeze());

  std::vector<BufferChain> files;
  for (std::uint8_t role = 0; role < name.rs.width(); ++role) {
    const std::uint64_t checksum = checksum_of(cluster, {name, ShardRole{role}}, fragments[role]);
    files.emplace_back(Buffer::take(Encoder{}.le(checksum).str())).append(fragments[role]);
  }
  return files;
}

Result<Buffer> verify_fragment(const ClusterId& cluster, const FragmentName& name,
                               const Buffer& file) {
  Decoder in{file};
  const auto checksum = in.le<std::uint64_t>();
  if (!in.ok() || in.remaining() != length_of(name.piece, name.role.value()) ||
      checksum != checksum_of(cluster, name, in.rest()))
    return make_error(ErrorCode::Corruption, "checksum mismatch");
  return file.slice(sizeof checksum);
}

Result<Buffer> join_fragments(const PieceName& name, const std::map<ShardRole, Buffer>& fragments) {
  if (name.size_bytes == 0) return Buffer{};
  MutableBuffer piece{name.fragment_bytes() * name.rs.data_shards};
  std::vector<erasure::Wanted> wanted;
  for (std::uint8_t role = 0; role < name.rs.data_shards; ++role) {
    const MutableByteSpan part =
        piece.bytes().subspan(role * name.fragment_bytes(), name.fragment_bytes());
    if (const auto found = fragments.find(ShardRole{role}); found != fragments.end())
      std::ranges::copy(found->second.bytes(), part.begin());
    else
      wanted.push_back({ShardRole{role}, part});
  }
  if (!wanted.empty()) {
    std::vector<erasure::Present> present;
    for (const auto& [role, bytes] : fragments) present.push_back({role, bytes});
    PREDA_CHECK(erasure::Codec{name.rs}.decode(present, wanted));
  }
  return std::move(piece).freeze(name.size_bytes);
}

}  // namespace predastore::journal
