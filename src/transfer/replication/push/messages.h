#pragma once

#include <cstdint>
#include <string>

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
};
BOOST_DESCRIBE_STRUCT(DestinationArgument, (), (id, accepts_other_data, enforces_conditions))

// VersionTask::argument.
struct ItemArgument {
  std::uint64_t sequence = 0;
  bool may_exist = false;
  std::string kms_key_id{};
  bool may_be_last_name = false;
};
BOOST_DESCRIBE_STRUCT(ItemArgument, (), (sequence, may_exist, kms_key_id, may_be_last_name))

// TaskResult::detail.
struct ItemReport {
  std::string error{};
  std::string mark{};  // a pb::ReplicaMark in base64
  std::uint64_t sent_bytes = 0;
  bool may_arrive_late = false;  // the outcome of a write was unknown
};
BOOST_DESCRIBE_STRUCT(ItemReport, (), (error, mark, sent_bytes, may_arrive_late))

}  // namespace predastore::push
