#pragma once

#include <sys/types.h>

#include <map>
#include <string>
#include <vector>

#include "config/config.h"
#include "env/config_files.h"
#include "env/open_path.h"

namespace predastore::procedures {

inline constexpr const char* kAdoptionMark = ".predastore-adopting";  // until it has finished

// What adopt() changes. All names are of files in `home`.
struct AdoptionFiles {
  std::string home;
  node::Config config;
  std::string config_text;
  std::map<std::string, std::string> contents;
  std::vector<std::string> obsolete;  // keys of a previous CA
  FileOwner owner;                    // the server's user
  std::vector<std::string> reowned;   // directories of the user id from before the reinstallation
  uid_t previous_user = 0;
  std::vector<Descriptor> previews;  // the certificates of Adoption::config, in memory
};

// Can be repeated after a crash. `reowned` always names directories of this machine.
Result<void> write_adoption(ConfigFiles& disk, const AdoptionFiles& files);

// A file that this user cannot see is not lost, but one that cannot be decrypted is.
bool is_lost_file(const std::string& path);

}  // namespace predastore::procedures
