// Adds sharded objects to a stopped cluster, for scripts/bench size and tests/e2e/test_size.py.
//
//   bench_repair_multiply BUCKET PREFIX OBJECTS STATE_DIRECTORY... -- [DRIVE_DIRECTORY...]
//
// Object N has the key PREFIX + N, with ten digits, and a new id. It copies the rows and shards of
// one of the bucket's objects under "seed/", which must have one segment in each shard. Drives that
// are not listed lack their shards. Exit code 3: the replicas have stopped at different entries.
#include <fmt/format.h>
#include <rocksdb/db.h>
#include <rocksdb/sst_file_writer.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "digest/crc.h"
#include "kv/family_options.h"
#include "meta/state/state.h"
#include "model/object_id.h"
#include "shard/index/shard_index.h"

namespace predastore {
namespace {

constexpr int kExitReplicasDiffer = 3;
constexpr std::uint64_t kTableBytes = 64U << 20;
constexpr std::uint64_t kRecordsPerFile = 120'000;  // their footer is below kFooterMaxBytes

void require(bool is_met, const char* problem) {
  if (!is_met) throw std::runtime_error(problem);
}
void check(const rocksdb::Status& status) {
  if (!status.ok()) throw std::runtime_error(status.ToString());
}

std::uint64_t scramble(std::uint64_t value) {
  for (int round = 0; round < 3; ++round) value = (value ^ (value >> 29)) * 0x9E37'79B9'7F4A'7C15U;
  return value;
}

// Writes ascending rows to tables, which several stores then share through hard links.
class Tables {
 public:
  Tables(std::vector<kv::RocksOptions> stores, kv::Family family)
      : stores_(std::move(stores)),
        family_(family),
        options_(rocksdb::DBOptions{}, kv::family_descriptors(stores_.front())[family].options) {}

  void add(std::string_view key, std::string_view value) {
    if (writer_ == nullptr) {
      names_.push_back(fmt::format("/new-{}-{}", family_, names_.size()));
      writer_ = std::make_unique<rocksdb::SstFileWriter>(rocksdb::EnvOptions{}, options_);
      check(writer_->Open(stores_.front().path + names_.back()));
    }
    check(writer_->Put(key, value));
    if (writer_->FileSize() >= kTableBytes) check(std::exchange(writer_, nullptr)->Finish());
  }

  // The stores must be closed.
  void ingest() {
    if (writer_ != nullptr) check(writer_->Finish());
    if (names_.empty()) return;
    for (const kv::RocksOptions& store : stores_) ingest_into(store);
    for (const std::string& name : names_) std::filesystem::remove(stores_.front().path + name);
  }

 private:
  void ingest_into(const kv::RocksOptions& store) const {
    std::vector<std::string> paths;
    for (const std::string& name : names_) {
      const std::string table = stores_.front().path + name;
      paths.push_back(store.path + name + ".link");
      std::error_code error;
      std::filesystem::create_hard_link(table, paths.back(), error);
      if (error) std::filesystem::copy_file(table, paths.back());
    }
    std::vector<rocksdb::ColumnFamilyHandle*> handles;
    rocksdb::DB* opened = nullptr;
    check(
        rocksdb::DB::Open(options_, store.path, kv::family_descriptors(store), &handles, &opened));
    const std::unique_ptr<rocksdb::DB> db{opened};
    rocksdb::IngestExternalFileOptions ingestion;
    ingestion.move_files = true;
    ingestion.write_global_seqno = false;
    const rocksdb::Status status = db->IngestExternalFile(handles[family_], paths, ingestion);
    for (rocksdb::ColumnFamilyHandle* handle : handles) db->DestroyColumnFamilyHandle(handle);
    check(status);
  }

  std::vector<kv::RocksOptions> stores_;
  kv::Family family_;
  rocksdb::Options options_;
  std::vector<std::string> names_;
  std::unique_ptr<rocksdb::SstFileWriter> writer_;
};

struct Seed {
  ObjectId id;
  meta::pb::Object object;
  std::string layout;
};

struct Plan {
  BucketRecord bucket;
  std::string prefix;
  std::uint64_t count = 0;
  std::vector<Seed> seeds{};

  // Ascending, and older than those of uploads.
  ObjectId id_of(std::uint64_t number) const {
    std::array<std::byte, 18> noise{};
    std::uint64_t state = digest::crc32(as_bytes(prefix)) + number;
    for (std::size_t i = 0; i < noise.size(); ++i) {
      if (i % 8 == 0) state = scramble(state);
      noise[i] = static_cast<std::byte>(state >> (i % 8 * 8));
    }
    const std::uint64_t time_ms = static_cast<std::uint64_t>(bucket.created_ms) - count + number;
    return make_ordered_id(bucket.incarnation, time_ms, noise);
  }
};

struct OpenState {
  explicit OpenState(const kv::RocksOptions& options) : store(kv::open_rocks(options).value()) {}
  std::unique_ptr<kv::KeyValueStore> store;
  meta::StateCache cache;
  meta::StateView view{*store};
  meta::State state{view, cache};
};

void load_seeds(const kv::RocksOptions& replica, const std::string& bucket, Plan& plan) {
  OpenState opened{replica};
  plan.bucket = opened.state.find_bucket(bucket).value_or(BucketRecord{});
  const std::string prefix = meta::keys::object_prefix(plan.bucket.incarnation, "seed/");
  meta::Cursor cursor{opened.view, meta::kObjects, meta::keys::after_prefix(prefix)};
  for (cursor.seek(prefix); cursor.valid(); cursor.next()) {
    Seed& seed = plan.seeds.emplace_back();
    seed.object = meta::decode_record<meta::pb::Object>(cursor.value()).value();
    require(seed.object.parts_size() == 1, "a seed must have one part");
    seed.id = meta::object_id_from(seed.object.parts(0).object_id()).value();
    seed.layout = opened.view.get(meta::kLayouts, chunk_key(seed.id, ChunkIndex{0})).value_or("");
    require(!seed.layout.empty(), "a seed must not be inline");
  }
  require(!plan.seeds.empty(), "the bucket has no objects under seed/");
}

void raise_counters(const kv::RocksOptions& replica, const Plan& plan) {
  OpenState opened{replica};
  meta::pb::System system = opened.state.system();
  system.set_object_count(system.object_count() + plan.count);
  meta::pb::LayoutCounts& layouts = *system.mutable_layout_counts();
  require(
      layouts.epochs_size() == 1 && layouts.schemes_size() == 1 && layouts.shared_nodes().empty(),
      "all layouts must have the same ring and scheme, and one shard on each node");
  layouts.mutable_epochs(0)->set_count(layouts.epochs(0).count() + plan.count);
  layouts.mutable_schemes(0)->set_count(layouts.schemes(0).count() + plan.count);
  opened.state.put_system(system);
  auto use = opened.state.find_use(plan.bucket.incarnation).value_or(meta::pb::BucketUse{});
  use.set_objects(use.objects() + plan.count);
  use.set_object_bytes(use.object_bytes() + plan.count * plan.seeds.front().object.size_bytes());
  opened.state.put_use(plan.bucket.incarnation, use);
  opened.store->write(opened.view.take_changes()).value();
  opened.store->flush().value();
}

void add_rows(const std::vector<kv::RocksOptions>& replicas, Plan plan) {
  Tables objects{replicas, meta::kObjects};
  Tables layouts{replicas, meta::kLayouts};
  for (std::uint64_t number = 0; number < plan.count; ++number) {
    Seed& seed = plan.seeds[number % plan.seeds.size()];
    const ObjectId id = plan.id_of(number);
    seed.object.mutable_parts(0)->set_object_id(id.span().data(), id.span().size());
    const std::string key = fmt::format("{}{:010}", plan.prefix, number);
    objects.add(meta::keys::object(plan.bucket.incarnation, key), seed.object.SerializeAsString());
    layouts.add(chunk_key(id, ChunkIndex{0}), seed.layout);
  }
  objects.ingest();
  layouts.ingest();
}

// Writes sealed shard files and their index entries.
class DriveFiller {
 public:
  explicit DriveFiller(std::string directory) : directory_(std::move(directory)) {
    index_.path = directory_ + "/kv";
    index_.families = {"shards", "state", "dead", "replay"};
    index_.use_wal = true;
  }

  void fill(const Plan& plan) {
    std::vector<Shard> shards = load_shards(plan);
    if (shards.empty()) return;
    Tables entries{{index_}, shard::kShardFamily};
    for (std::uint64_t first = 0; first < plan.count; first += plan.seeds.size()) {
      for (Shard& each : shards) {
        if (first + each.seed >= plan.count) break;
        each.record.key.object_id = plan.id_of(first + each.seed);
        add_shard(each);
        entries.add(shard::encode_shard_key(each.record.key), shard::encode_entry(each.entry));
      }
    }
    seal_file();
    entries.ingest();
    if (rows_.empty()) return;
    shard::put_state(rows_, {file_.drive, sequence_});
    const auto index = kv::open_rocks(index_).value();
    index->write(rows_).value();
    index->flush().value();
  }

 private:
  struct Shard {
    std::size_t seed = 0;
    shard::IndexEntry entry;
    segment::RecordHeader record;
    std::string payload;
  };

  std::string path_of(ShardFileId id) const {
    return directory_ + "/shards/" + shard::shard_file_name(id);
  }

  std::vector<Shard> load_shards(const Plan& plan) {
    const auto index = kv::open_rocks(index_).value();
    const shard::FileTable files = shard::get_file_table(*index).value();
    for (const auto& [id, row] : files) sequence_ = std::max(sequence_, row.last_sequence);
    sequence_ = Sequence{sequence_.value() + (1U << 20)};  // beyond a file that has no row yet
    std::vector<Shard> shards;
    const auto entries = index->iterate(shard::kShardFamily);
    for (std::size_t seed = 0; seed < plan.seeds.size(); ++seed) {
      const std::string_view id = as_text(plan.seeds[seed].id.span());
      entries->seek(id);
      if (entries->valid() && entries->key().starts_with(id))
        shards.push_back(load_shard(seed, shard::decode_entry(entries->value()).value()));
    }
    return shards;
  }

  Shard load_shard(std::size_t seed, const shard::IndexEntry& entry) {
    require(entry.segment_count == 1, "a shard of a seed must have one segment");
    const shard::Extent& extent = entry.extents.front();
    std::ifstream in{path_of(extent.file_id), std::ios::binary};
    const auto take = [&in](std::size_t size_bytes) {
      std::string bytes(size_bytes, '\0');
      require(in.read(bytes.data(), std::ssize(bytes)).good(), "failed to read a shard file");
      return bytes;
    };
    file_ = shard::decode_file_header(as_bytes(take(shard::kFileHeaderSizeBytes))).value();
    in.seekg(static_cast<std::streamoff>(extent.offset_bytes));
    const std::string header = take(segment::kRecordHeaderSizeBytes);
    return {seed, entry, segment::decode_record_header(as_bytes(header)).value(),
            take(extent.stored_size_bytes)};
  }

  void add_shard(Shard& copy) {
    if (bytes_.empty()) {
      file_.file_id = ShardFileId{scramble(file_.file_id.value() + sequence_.value())};
      bytes_ += shard::encode_file_header(file_);
    }
    copy.entry.commit_file_id = copy.entry.extents.front().file_id = file_.file_id;
    copy.entry.extents.front().offset_bytes = bytes_.size();
    add_record(copy.record);
    bytes_ += copy.payload;
    segment::RecordHeader commit = copy.record;
    commit.kind = segment::RecordKind::commit;
    commit.codec = 0;
    commit.segment_index = SegmentIndex{1};
    commit.stored_size_bytes = 0;
    commit.payload_crc32 = copy.entry.commit_crc32;
    add_record(commit);
    copy.entry.sequence = sequence_;
    if (footer_.totals().record_count >= kRecordsPerFile) seal_file();
  }

  void add_record(segment::RecordHeader record) {
    record.file_id = file_.file_id;
    record.own_offset_bytes = bytes_.size();
    record.sequence = sequence_ = next(sequence_);
    std::array<std::byte, segment::kRecordHeaderSizeBytes> encoded{};
    segment::encode_record_header(record, encoded);
    footer_.add(record, encoded);
    bytes_ += as_text(encoded);
  }

  void seal_file() {
    if (bytes_.empty()) return;
    bytes_.resize(shard::round_up_to_block(bytes_.size()));
    bytes_ += footer_.encode(file_.file_id, bytes_.size());
    std::ofstream out{path_of(file_.file_id), std::ios::binary};
    require((out << bytes_).flush().good(), "failed to write a shard file");
    shard::put_sealed_file(rows_, file_.file_id, shard::row_of(bytes_.size(), footer_.totals()));
    bytes_.clear();
    footer_ = {};
  }

  std::string directory_;
  kv::RocksOptions index_;
  kv::Batch rows_;
  Sequence sequence_;
  shard::FileHeader file_;  // the one that is being filled
  std::string bytes_;
  shard::FooterBuilder footer_;
};

int multiply(const std::vector<std::string>& words) {
  const auto separator = std::find(words.begin(), words.end(), "--");
  require(separator != words.end() && separator - words.begin() > 3,
          "usage: bench_repair_multiply BUCKET PREFIX OBJECTS STATE_DIRECTORY... -- "
          "[DRIVE_DIRECTORY...]");
  std::vector<kv::RocksOptions> replicas;
  std::set<std::uint64_t> applied;
  for (auto path = words.begin() + 3; path != separator; ++path) {
    kv::RocksOptions& replica = replicas.emplace_back();
    replica.path = *path;
    replica.families = meta::family_names();
    replica.large_values = meta::kInline;
    applied.insert(OpenState{replica}.state.system().applied_index());
  }
  if (applied.size() > 1) return kExitReplicasDiffer;  // their state hashes would diverge
  Plan plan{{}, words[1], std::stoull(words[2])};
  load_seeds(replicas.front(), words[0], plan);
  for (const kv::RocksOptions& replica : replicas) raise_counters(replica, plan);
  add_rows(replicas, plan);
  for (auto path = separator + 1; path != words.end(); ++path) DriveFiller{*path}.fill(plan);
  return 0;
}

}  // namespace
}  // namespace predastore

int main(int argc, char** argv) {
  try {
    return predastore::multiply({argv + 1, argv + argc});
  } catch (const std::exception& error) {
    fmt::print(stderr, "bench_repair_multiply: {}\n", error.what());
    return 1;
  }
}
