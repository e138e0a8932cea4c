#include "kv/read_only_scan.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <cstdarg>
#include <memory>

#include "kv/family_options.h"

namespace predastore::kv {
namespace {

// Without a logger, RocksDB creates a LOG file.
class DiscardedLog final : public rocksdb::Logger {
 public:
  using rocksdb::Logger::Logv;
  void Logv(const char* /*format*/, va_list /*arguments*/) override {}
};

}  // namespace

Result<std::vector<std::string>> scan_read_only(const RocksOptions& options, Family family,
                                                const std::string& prefix) {
  rocksdb::DBOptions database;
  database.info_log = std::make_shared<DiscardedLog>();
  database.max_open_files = options.open_files_max;
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::DB* opened = nullptr;
  rocksdb::Status status = rocksdb::DB::OpenForReadOnly(
      database, options.path, family_descriptors(options), &handles, &opened);
  if (!status.ok()) return make_error(ErrorCode::Io, options.path + ": " + status.ToString());
  const std::unique_ptr<rocksdb::DB> store{opened};
  std::vector<std::string> values;
  std::unique_ptr<rocksdb::Iterator> row{
      store->NewIterator(rocksdb::ReadOptions{}, handles.at(family))};
  for (row->Seek(prefix); row->Valid() && row->key().starts_with(prefix); row->Next())
    values.push_back(row->value().ToString());
  status = row->status();
  row.reset();
  for (rocksdb::ColumnFamilyHandle* handle : handles)
    (void)store->DestroyColumnFamilyHandle(handle);
  if (!status.ok()) return make_error(ErrorCode::Io, options.path + ": " + status.ToString());
  return values;
}

}  // namespace predastore::kv
