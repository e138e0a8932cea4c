// Versioning and Object Lock input: no crash, and what is accepted is read back as the same.
#include <cstddef>
#include <cstdint>

#include "base/assert.h"
#include "s3/copy_source.h"
#include "s3wire/dates.h"
#include "s3wire/object_lock.h"
#include "s3wire/versioning.h"

namespace {

template <class Parse, class Write>
void check_round_trip(std::string_view text, Parse parse, Write write) {
  const auto parsed = parse(text);
  if (!parsed) return;
  const auto again = parse(write(*parsed));
  PREDA_ASSERT(again && *again == *parsed);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore::s3;
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  check_round_trip(text, parse_versioning, versioning_xml);
  check_round_trip(text, parse_lock_configuration, lock_configuration_xml);
  check_round_trip(text, parse_retention, retention_xml);
  check_round_trip(text, parse_legal_hold, legal_hold_xml);
  check_round_trip(text, parse_timestamp_ms, [](std::int64_t time_ms) { return iso8601(time_ms); });
  if (const auto source = parse_copy_source(text))
    PREDA_ASSERT(source->version_id.empty() || check_version_id(source->version_id));
  return 0;
}
