#include <cstddef>
#include <cstdint>
#include <string_view>

#include "model/pool.h"

// An accepted name survives printing and storing.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view name{reinterpret_cast<const char*>(data), size};
  const auto pool = predastore::Pool::parse(name);
  if (!pool) return 0;
  PREDA_ASSERT(pool->name() == name);
  PREDA_ASSERT(predastore::Pool::from_stored(pool->stored()).value() == *pool);
  return 0;
}
