#pragma once

#include <string>

#include "base/buffer.h"
#include "base/result.h"

namespace predastore::kv {

bool is_blob_file_intact(ByteSpan bytes);

// Verifies the checksums in a table, blob file or manifest of a RocksDB checkpoint, and accepts its
// other files. Corruption: the file is damaged. Blocks.
Result<void> verify_checkpoint_file(const std::string& path);

}  // namespace predastore::kv
