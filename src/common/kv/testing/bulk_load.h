#pragma once

#include <rocksdb/db.h>
#include <rocksdb/sst_file_writer.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kv/family_options.h"

namespace predastore::kv::testing {

// Adds sorted rows to chosen levels of one family, without the compactions that ordinary writes
// would cost. The tables have the options and sizes of those that a server writes. Throws on
// errors.
class BulkLoad {
 public:
  // The store must be closed until finish() returns, and the family empty.
  BulkLoad(RocksOptions store, Family family)
      : store_(std::move(store)),
        family_(family),
        options_(rocksdb::DBOptions{}, family_descriptors(store_)[family].options),
        levels_(static_cast<std::size_t>(options_.num_levels)) {}

  // The size above which RocksDB compacts a level, from level 1 on.
  std::uint64_t level_bytes(std::size_t level) const {
    return scaled(options_.max_bytes_for_level_base, options_.max_bytes_for_level_multiplier,
                  level);
  }

  // Keys ascend within each level.
  void add(std::size_t level, std::string_view key, std::string_view value) {
    Level& tables = levels_.at(level);
    if (tables.writer == nullptr) {
      tables.paths.push_back(store_.path + "/load." + std::to_string(++table_count_));
      tables.writer = std::make_unique<rocksdb::SstFileWriter>(rocksdb::EnvOptions{}, options_);
      check(tables.writer->Open(tables.paths.back()));
    }
    check(tables.writer->Put(key, value));
    if (tables.writer->FileSize() >=
        scaled(options_.target_file_size_base, options_.target_file_size_multiplier, level))
      close_table(tables);
  }

  // RocksDB puts an ingested table on the lowest level at which it overlaps nothing older. All
  // levels must therefore span the same keys, and the deepest is ingested first.
  void finish() {
    while (!levels_.empty() && levels_.back().paths.empty()) levels_.pop_back();
    std::vector<rocksdb::ColumnFamilyDescriptor> families = family_descriptors(store_);
    families[family_].options.num_levels = static_cast<int>(levels_.size());
    families[family_].options.disable_auto_compactions = true;
    std::vector<rocksdb::ColumnFamilyHandle*> handles;
    rocksdb::DB* opened = nullptr;
    check(rocksdb::DB::Open(options_, store_.path, families, &handles, &opened));
    const std::unique_ptr<rocksdb::DB> db{opened};
    rocksdb::IngestExternalFileOptions ingestion;
    ingestion.move_files = true;
    ingestion.write_global_seqno = false;
    rocksdb::Status status;
    for (auto level = levels_.rbegin(); level != levels_.rend() && status.ok(); ++level) {
      close_table(*level);
      if (!level->paths.empty())
        status = db->IngestExternalFile(handles[family_], level->paths, ingestion);
    }
    db->GetProperty(handles[family_], rocksdb::DB::Properties::kLevelStats, &shape_);
    for (rocksdb::ColumnFamilyHandle* handle : handles) db->DestroyColumnFamilyHandle(handle);
    check(status);
  }

  // The number and size of the tables on each level, after finish().
  const std::string& shape() const { return shape_; }

 private:
  struct Level {
    std::vector<std::string> paths;
    std::unique_ptr<rocksdb::SstFileWriter> writer;
  };

  static void check(const rocksdb::Status& status) {
    if (!status.ok()) throw std::runtime_error("failed to load tables: " + status.ToString());
  }
  static std::uint64_t scaled(std::uint64_t first_bytes, double growth, std::size_t level) {
    auto bytes = static_cast<double>(first_bytes);
    for (std::size_t i = 1; i < level; ++i) bytes *= growth;
    return static_cast<std::uint64_t>(bytes);
  }
  static void close_table(Level& tables) {
    if (tables.writer != nullptr) check(tables.writer->Finish());
    tables.writer.reset();
  }

  RocksOptions store_;
  Family family_;
  rocksdb::Options options_;
  std::vector<Level> levels_;
  std::size_t table_count_ = 0;
  std::string shape_;
};

}  // namespace predastore::kv::testing
