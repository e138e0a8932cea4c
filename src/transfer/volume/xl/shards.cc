#include "volume/xl/shards.h"

#include <fmt/format.h>
#include <highwayhash/highwayhash_target.h>
#include <highwayhash/instruction_sets.h>
#include <isa-l/erasure_code.h>

#include <algorithm>
#include <bit>
#include <utility>

namespace predastore::volume {
namespace {

constexpr std::uint64_t kPieceHashBytes = 32;

using Pieces = std::map<std::uint64_t, MutableByteSpan>;  // by shard index

std::uint64_t divide_up(std::uint64_t count, std::uint64_t divisor) {
  return (count + divisor - 1) / divisor;
}

// Shard i is the value of a polynomial at i, so Lagrange's formula gives any shard from the others.
void interpolate(const Pieces& known, std::uint64_t index, MutableByteSpan piece) {
  std::vector<unsigned char> weights;
  std::vector<unsigned char*> sources;
  for (const auto& [own, bytes] : known) {
    unsigned char weight = 1;
    for (const auto& [other, ignored] : known) {
      if (other == own) continue;
      weight = gf_mul(weight, gf_mul(static_cast<unsigned char>(index ^ other),
                                     gf_inv(static_cast<unsigned char>(own ^ other))));
    }
    weights.push_back(weight);
    sources.push_back(reinterpret_cast<unsigned char*>(bytes.data()));
  }
  const int count = static_cast<int>(known.size());
  std::vector<unsigned char> tables(32 * known.size());
  auto* target = reinterpret_cast<unsigned char*>(piece.data());
  ec_init_tables(count, 1, weights.data(), tables.data());
  ec_encode_data(static_cast<int>(piece.size()), count, 1, tables.data(), sources.data(), &target);
}

class ShardedContent final : public Content {
 public:
  ShardedContent(std::string path, Layout layout, std::vector<Part> parts,
                 std::vector<Shard> shards)
      : path_(std::move(path)),
        layout_(std::move(layout)),
        parts_(std::move(parts)),
        shards_(std::move(shards)) {
    std::ranges::sort(shards_, {}, &Shard::index);
  }

  Result<void> check() const override {
    for (const Part& part : parts_) {
      std::set<std::uint64_t> found;
      Error problem;
      for (const Shard& shard : shards_) {
        if (found.size() == layout_.data_shards) break;
        if (const auto opened = open_shard(shard, part))
          found.insert(shard.index);
        else
          problem = on_drive(shard, opened.error());
      }
      if (part.size_bytes > 0 && found.size() < layout_.data_shards)
        return too_few(part, found.size(), problem);
    }
    return {};
  }

  Result<Buffer> read(std::uint64_t offset_bytes) const override {
    for (const Part& part : parts_) {
      if (offset_bytes < part.size_bytes) {
        PREDA_TRY(const Buffer block, read_block(part, offset_bytes / layout_.block_bytes));
        return block.slice(offset_bytes % layout_.block_bytes);
      }
      offset_bytes -= part.size_bytes;
    }
    return make_error(ErrorCode::InvalidArgument, "the range exceeds the version");
  }

 private:
  struct OpenShard {
    ReadOnlyFile file;
    std::uint64_t offset_bytes = 0;
  };

  // What the first bytes of a part take in each shard.
  std::uint64_t shard_bytes(std::uint64_t part_bytes) const {
    const std::uint64_t block_bytes = layout_.block_bytes;
    return part_bytes / block_bytes * divide_up(block_bytes, layout_.data_shards) +
           divide_up(part_bytes % block_bytes, layout_.data_shards) +
           divide_up(part_bytes, block_bytes) * kPieceHashBytes;
  }

  // A part file comes first: an inline shard has only the version's id, so it could be that of an
  // earlier null version.
  Result<OpenShard> open_shard(const Shard& shard, const Part& part) const {
    const std::uint64_t size_bytes = shard_bytes(part.size_bytes);
    auto file =
        shard.drive->open_file(fmt::format("{}/{}/part.{}", path_, layout_.directory, part.number));
    if (file && file->size_bytes == size_bytes) return OpenShard{*std::move(file)};
    if (file) return make_error(ErrorCode::Corruption, "the shard has the wrong size");
    if (shard.inline_shard && shard.inline_shard->size_bytes == size_bytes && parts_.size() == 1)
      return OpenShard{shard.meta, shard.inline_shard->offset_bytes};
    return file.error();
  }

  Result<void> read_piece(const Shard& shard, const Part& part, std::uint64_t block,
                          MutableByteSpan piece) const {
    PREDA_TRY(const OpenShard opened, open_shard(shard, part));
    const std::uint64_t offset = opened.offset_bytes + shard_bytes(block * layout_.block_bytes);
    PREDA_TRY(const std::string hash, opened.file.read(offset, kPieceHashBytes));
    PREDA_CHECK(opened.file.read_into(offset + kPieceHashBytes, piece));
    if (hash == hash_piece(piece)) return {};
    return make_error(ErrorCode::Corruption, "the shard is damaged");
  }

  Result<Buffer> read_block(const Part& part, std::uint64_t block) const {
    const std::uint64_t count = layout_.data_shards;
    const std::uint64_t size_bytes =
        std::min(layout_.block_bytes, part.size_bytes - block * layout_.block_bytes);
    const std::uint64_t piece_bytes = divide_up(size_bytes, count);
    MutableBuffer data{piece_bytes * count};
    std::vector<MutableBuffer> parity;
    const auto place_of = [&](std::uint64_t index) {
      if (index < count) return data.bytes().subspan(index * piece_bytes, piece_bytes);
      return parity.emplace_back(piece_bytes).bytes();
    };
    Pieces intact;
    Error problem;
    for (const Shard& shard : shards_) {
      if (intact.size() == count || intact.contains(shard.index)) continue;
      const MutableByteSpan piece = place_of(shard.index);
      if (const Result<void> loaded = read_piece(shard, part, block, piece))
        intact.emplace(shard.index, piece);
      else
        problem = on_drive(shard, loaded.error());
    }
    if (intact.size() < count) return too_few(part, intact.size(), problem);
    for (std::uint64_t index = 0; index < count; ++index) {
      if (!intact.contains(index)) interpolate(intact, index, place_of(index));
    }
    return std::move(data).freeze(size_bytes);
  }

  static Error on_drive(const Shard& shard, const Error& error) {
    return make_error(error.code, fmt::format(" ({}: {})", shard.drive->root(), error.detail));
  }

  Error too_few(const Part& part, std::size_t count, const Error& problem) const {
    return make_error(
        ErrorCode::Corruption,
        fmt::format("part {} has {} of the {} intact shards that it needs{}. Mount "
                    "all drives if any is missing, or restore the object from a backup",
                    part.number, count, layout_.data_shards, problem.detail));
  }

  std::string path_;
  Layout layout_;
  std::vector<Part> parts_;
  std::vector<Shard> shards_;
};

}  // namespace

std::string hash_piece(ByteSpan piece) {
  static_assert(std::endian::native == std::endian::little);
  alignas(32) static constexpr highwayhash::HHKey kKey{0xcd8a238efa34e74b, 0x528596bbe6833e26,
                                                       0x14449fa35d930f04, 0xa036de22139de097};
  alignas(32) highwayhash::HHResult256 hash;
  const char* data = as_text(piece).data();
#if defined(__x86_64__)
  highwayhash::InstructionSets::Run<highwayhash::HighwayHash>(kKey, data, piece.size(), &hash);
#else  // The library's NEON code is a build option.
  highwayhash::HighwayHash<HH_TARGET_Portable>{}(kKey, data, piece.size(), &hash);
#endif
  return {reinterpret_cast<const char*>(hash), sizeof hash};
}

std::shared_ptr<const Content> make_sharded_content(std::string path, Layout layout,
                                                    std::vector<Part> parts,
                                                    std::vector<Shard> shards) {
  return std::make_shared<ShardedContent>(std::move(path), std::move(layout), std::move(parts),
                                          std::move(shards));
}

}  // namespace predastore::volume
