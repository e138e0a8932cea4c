#pragma once

#include <string>
#include <system_error>
#include <vector>

// Reads that leave the access time alone if this user owns the file. With the mount option
// relatime, a poll of a cached file would otherwise write to a sleeping disk once a day.
namespace predastore {

// As open(2). A new file gets mode 0600.
int open_without_atime(const std::string& path, int flags);
// The names in a directory, unsorted. Sets or clears `error`.
std::vector<std::string> list_without_atime(const std::string& directory, std::error_code& error);

}  // namespace predastore
