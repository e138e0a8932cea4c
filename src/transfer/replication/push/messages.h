#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "copy/orders/order.h"

// What replication adds to the orders of copy/orders/order.h, as JSON. The source of such an
// order is the destination. An item that deletes has `is_delete_marker`. `last_modified_ms` is the
// time at which it was queued.
namespace predastore::push {

using copy::Action;
using copy::Outcome;

// OrderContext::argument.
struct DestinationArgument {
  std::uint32_t id = 0;
  bool accepts_other_data = false;
  bool enforces_conditions = false;  // some services ignore If-None-Match
  bool may_omit = true;              // only the workers of 0.7.0 read it
  bool accepts_plaintext = false;
  bool needs_equal_parts = false;
  std::vector<std::uint64_t> origins{};  // empty: the bucket's incarnation
  std::int64_t promoted_ms = 0;
};
BOOST_DESCRIBE_STRUCT(DestinationArgument, (),
                      (id, accepts_other_data, enforces_conditions, may_omit, accepts_plaintext,
                       needs_equal_parts, origins, promoted_ms))

// VersionTask::argument.
struct ItemArgument {
  std::uint64_t sequence = 0;
  bool may_exist = false;
  std::string kms_key_id{};
  bool may_be_last_name = false;
  std::string previous_etag{};  // ItemReport::added_etag of the key's preceding item
};
BOOST_DESCRIBE_STRUCT(ItemArgument, (),
                      (sequence, may_exist, kms_key_id, may_be_last_name, previous_etag))

// TaskResult::detail.
struct ItemReport {
  std::string error{};
  std::string mark{};  // a pb::ReplicaMark in base64
  std::uint64_t sent_bytes = 0;
  bool may_arrive_late = false;  // the outcome of a write was unknown
  std::uint32_t omissions = 0;   // a bit for each meta::Omission
  std::string added_etag{};      // if the item has added a version at the destination
};
BOOST_DESCRIBE_STRUCT(ItemReport, (),
                      (error, mark, sent_bytes, may_arrive_late, omissions, added_etag))

}  // namespace predastore::push
