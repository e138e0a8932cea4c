#include <cstddef>
#include <cstdint>
#include <string_view>

#include "drives/mount_points.h"

// Any text as either file: no crash, and what is found is a directory above the path.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  constexpr std::string_view kPath = "/srv/drive1/data";
  const std::size_t middle = size / 2;
  const auto found =
      predastore::drives::MountTable::parse(text.substr(0, middle), text.substr(middle))
          .unmounted_point(kPath);
  if (found && !kPath.starts_with(*found)) __builtin_trap();
  return 0;
}
