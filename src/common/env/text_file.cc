#include "env/text_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>

#include "env/no_atime.h"
#include "env/open_path.h"

namespace predastore {

// A std::ifstream would report a failed read as the end of the file, or throw.
Result<std::string> load_text(const std::string& path) {
  constexpr std::size_t kTextMaxBytes = std::size_t{64} << 20;  // a device may never end
  const auto failure = [&path](ErrorCode code) {
    const std::string reason = std::generic_category().message(errno);
    return make_error(code, fmt::format("cannot read {}: {}", path, reason));
  };
  const Descriptor file{open_without_atime(path, O_RDONLY | O_CLOEXEC)};
  if (file.get() < 0) return failure(ErrorCode::NotFound);
  std::string text;
  std::array<char, 16'384> block{};
  for (;;) {
    const ssize_t count = ::read(file.get(), block.data(), block.size());
    if (count == 0) return text;
    if (count < 0 && errno != EINTR) return failure(ErrorCode::InvalidArgument);
    if (count > 0) text.append(block.data(), static_cast<std::size_t>(count));
    if (text.size() > kTextMaxBytes)
      return make_error(ErrorCode::InvalidArgument,
                        fmt::format("cannot read {}: the file is larger than 64 MiB", path));
  }
}

}  // namespace predastore
