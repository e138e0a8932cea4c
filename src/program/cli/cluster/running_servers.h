#pragma once

#include <unistd.h>

#include <string>
#include <vector>

namespace predastore::cli {

struct RunningServer {
  std::string pid{};
  std::string config_file{};         // empty if the command line does not lead to one
  std::string log_file{};            // empty unless standard error is a regular file
  std::string directory_variable{};  // its PREDASTORE_DIR
  std::string certificate_file{};    // for HTTPS, from its variables or --certs-dir
};

struct RunningServers {
  // Only processes of the user, with the caller's root and network namespace. Other users must
  // not be able to redirect a command, and the paths and addresses of a container do not apply.
  std::vector<RunningServer> own{};
  bool has_other_users = false;
};

// Finds `predastore server` processes in /proc, so a crash leaves no stale registration behind.
RunningServers find_running_servers(uid_t user = ::geteuid());

// The words of /proc/PID/cmdline or environ. None if the process is gone.
std::vector<std::string> load_words(const std::string& file);

}  // namespace predastore::cli
