// Accepted replication rules survive their XML, and the removal of a target leaves valid rules.
#include <cstddef>
#include <cstdint>
#include <span>

#include "base/assert.h"
#include "base/buffer.h"
#include "meta/replication.h"
#include "meta/replication.pb.h"
#include "replication/rules/rules.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  using namespace predastore::replication;
  std::string document{as_text(std::as_bytes(std::span{data, size}))};
  const meta::pb::ReplicationHandover handover = meta::take_handover(document);
  const auto parsed = parse_configuration(document);
  if (!parsed) return 0;
  const auto again = parse_configuration(meta::with_handover(parsed->xml, handover));
  PREDA_ASSERT(again && again->rules == parsed->rules);
  const auto rest = without_target(parsed->xml, parsed->rules.front().target);
  PREDA_ASSERT(rest && (rest->empty() || parse_configuration(*rest)));
  return 0;
}
