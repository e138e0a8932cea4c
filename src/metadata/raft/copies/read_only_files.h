#pragma once

#include <memory>

#include "env/file.h"

namespace predastore::raft {

// A view of `files` that bypasses the page cache and discards every change. It lets the recovery
// code of the log and the vote run on a copy without modifying the copy. `files` outlives the view.
std::unique_ptr<FileSystem> make_read_only_view(FileSystem& files);

}  // namespace predastore::raft
