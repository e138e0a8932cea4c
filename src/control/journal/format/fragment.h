#pragma once

#include <map>
#include <vector>

#include "base/buffer.h"
#include "journal/format/piece_name.h"

// The erasure coding of a piece, and the contents of its files:
//
//   file := crc64nvme:u64 bytes      the CRC covers the cluster id, the file name and the bytes
namespace predastore::journal {

inline constexpr std::size_t kFragmentFileMaxBytes = kPieceMaxBytes + sizeof(std::uint64_t);

// The files by role. `piece` has name.size_bytes, and is not empty.
std::vector<BufferChain> split_piece(const ClusterId& cluster, const PieceName& name,
                                     const Buffer& piece);

// The bytes of a file. Corruption if it is damaged, renamed or of another cluster.
Result<Buffer> verify_fragment(const ClusterId& cluster, const FragmentName& name,
                               const Buffer& file);

// From K verified fragments.
Result<Buffer> join_fragments(const PieceName& name, const std::map<ShardRole, Buffer>& fragments);

}  // namespace predastore::journal
