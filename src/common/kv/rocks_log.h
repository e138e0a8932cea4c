#pragma once

#include <rocksdb/env.h>

#include <memory>
#include <string>

namespace predastore::kv {

std::shared_ptr<rocksdb::Logger> make_rocks_log(std::string directory);

}  // namespace predastore::kv
