#pragma once

#include <string>
#include <vector>

#include "env/config_files.h"
#include "procedures/join/join_token.h"

namespace predastore::procedures {

struct JoinPlan {
  JoinToken token{};
  std::string directory{};
  std::string data_dir = "data";
  std::vector<node::DriveEntry> drives{};
  std::string machine{};  // 32 random hexadecimal digits; a resumed join keeps its first number
};

// The parts of a join outside the node's directory, in the order of their use. Each may be
// repeated. Requests use the certificate of `config_file`.
class JoinSite {
 public:
  virtual ~JoinSite() = default;
  virtual Result<void> check() = 0;  // before the first file is written
  virtual Result<void> prepare() = 0;
  // Uses up the token, and returns the node's sealed identity. Internal: the outcome is unknown.
  virtual Result<std::string> claim(const std::string& config_file, const std::string& machine) = 0;
  virtual Result<void> take_drives() = 0;
  // Revokes the token's certificate. The node works even if this fails.
  virtual void confirm(const std::string& config_file, const std::string& machine) = 0;
};

// Can be repeated with the same token until finish_join(). For the order of writes, see
// docs/internals/formats/join_token.md.
Result<void> join_cluster(ConfigFiles& disk, JoinSite& site, const JoinPlan& plan);
Result<void> finish_join(ConfigFiles& disk, const std::string& directory);

}  // namespace predastore::procedures
