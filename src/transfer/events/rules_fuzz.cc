// Accepted notification rules survive their XML, and messages are JSON for any bytes.
#include <array>
#include <boost/json/parse.hpp>
#include <cstddef>
#include <cstdint>

#include "base/assert.h"
#include "events/message.h"
#include "events/rules.h"
#include "meta/feed.pb.h"

namespace predastore::events {
namespace {

void check_rules_round_trip(std::string_view document, Overlaps overlaps) {
  const auto rules = parse_rules(document, overlaps);
  if (!rules) return;
  const auto again = parse_rules(rules_xml(*rules), overlaps);
  PREDA_ASSERT(again && *again == *rules);
  for (const Rule& rule : *rules) PREDA_ASSERT(rule.kinds != 0 && !rule.target.empty());
}

void check_message_is_json(const std::string& bytes, MessageFormat format) {
  meta::pb::Change change;
  change.set_kind(static_cast<std::uint32_t>(bytes.size() % 17));
  change.set_key(bytes);
  change.add_matches()->set_rule_id(bytes);
  change.add_user_metadata()->set_key(bytes);
  const std::array<const meta::pb::Change*, 1> changes{&change};
  boost::system::error_code error;
  PREDA_ASSERT(boost::json::parse(format_message({}, changes, 0, format), error).is_object());
}

}  // namespace
}  // namespace predastore::events

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore::events;
  const std::string bytes{reinterpret_cast<const char*>(data), size};
  check_rules_round_trip(bytes, Overlaps::rejected);
  check_rules_round_trip(bytes, Overlaps::allowed);
  check_message_is_json(bytes, MessageFormat::aws);
  check_message_is_json(bytes, MessageFormat::minio);
  return 0;
}
