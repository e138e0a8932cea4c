#include "env/text_file.h"

#include <fmt/format.h>

#include <cerrno>
#include <fstream>
#include <sstream>
#include <system_error>

namespace predastore {

Result<std::string> load_text(const std::string& path) {
  std::ifstream stream(path, std::ios::binary);
  if (!stream) {
    const std::string reason = std::generic_category().message(errno);
    return make_error(ErrorCode::NotFound, fmt::format("cannot read {}: {}", path, reason));
  }
  std::ostringstream text;
  text << stream.rdbuf();
  if (stream.bad()) return make_error(ErrorCode::InvalidArgument, "cannot read " + path);
  return text.str();
}

}  // namespace predastore
