#include <cstddef>
#include <cstdint>
#include <string>

#include "base/result.h"
#include "env/disk_identity.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  for (std::string text : {"", "7 ", "7 1 0:40 / /mnt rw - "}) {
    text.append(data, data + size);
    const auto source = predastore::find_mount_source(text, "7");
    PREDA_ASSERT(!source || (source->device != 0 && text.find(source->name) != std::string::npos));
  }
  return 0;
}
