#pragma once

#include <string>
#include <vector>

// The command lines of `minio` and `mc`, which are links to the program in the -minio image.
namespace predastore::cli {

// Runs `mc` if the program has that name, and otherwise cli::run().
int run_by_name(int argc, const char* const* argv);

// Drops a first argument `minio`, and moves `server` before MinIO's global flags. `words` starts
// with the name of the program.
std::vector<std::string> translate_minio_command(std::vector<std::string> words);

}  // namespace predastore::cli
