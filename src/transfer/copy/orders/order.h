#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "copy/source/source.h"
#include "rpc/rpc.h"

// The messages between the leader and the workers, as JSON.
namespace predastore::copy {

enum class Action : std::uint8_t {
  unknown,  // a name that this release cannot decode; the task fails
  copy,
  remove,   // if the source confirms that the version is gone
  mark,     // only requests that confirmation
  check,    // compares, and updates tags and lock
  sync,     // standby: gives a version the state that the source has now
  verify,   // standby: compares, and changes nothing; conversion: reads the copy back
  send,     // replication
  recheck,  // replication: after a request may have arrived late
  forward,  // Source::forward()
};
constexpr std::array<std::string_view, 10> json_names(Action /*tag*/) {
  return {"", "copy", "remove", "mark", "check", "sync", "verify", "send", "recheck", "forward"};
}
inline constexpr const char* kUnknownTask =
    "a node does not know the task or its result. Run the same release on all nodes";

// What a standby knows about the changes of a version. A time of 0 is unknown.
struct SyncRequest {
  Action expected{};          // the probable action: copy, check, verify or remove
  std::int64_t after_ms = 0;  // no change is dated at or before this time
  std::int64_t first_ms = 0;  // of the first and the last write or removal
  std::int64_t last_ms = 0;
  std::optional<std::int64_t> removed_ms{};  // absent: the feed has not reported a removal yet
  std::string renamed_from{};                // a key that may have the same data here
  std::int64_t first_row_ms = 0;             // of the first and the last change of any kind
  std::int64_t last_row_ms = 0;
};
BOOST_DESCRIBE_STRUCT(SyncRequest, (),
                      (expected, after_ms, first_ms, last_ms, removed_ms, renamed_from,
                       first_row_ms, last_row_ms))

struct VersionTask {
  Action action{};
  SourceVersion version{};
  std::string position{};  // in hexadecimal
  std::string argument{};  // for a TaskRunner
  std::optional<SyncRequest> sync{};
};
BOOST_DESCRIBE_STRUCT(VersionTask, (), (action, version, position, argument, sync))

// Of the transfers in an urgent order.
enum class TransferSize : std::uint8_t { small, medium, large };
constexpr std::array<std::string_view, 3> json_names(TransferSize /*tag*/) {
  return {"small", "medium", "large"};
}
inline constexpr std::array kTransferSizes{TransferSize::small, TransferSize::medium,
                                           TransferSize::large};
constexpr TransferSize transfer_size_of(std::uint64_t size_bytes) {
  if (size_bytes <= 64U << 10) return TransferSize::small;
  return size_bytes < 4U << 20 ? TransferSize::medium : TransferSize::large;
}

// Each lane has separate slots and connections, so no order waits for those of another lane.
inline constexpr std::size_t kOrderLanes = 1 + kTransferSizes.size();

struct OrderContext {
  std::string bucket{};
  std::uint64_t incarnation = 0;
  std::uint64_t import_epoch = 0;
  SourceSpec source{};
  SourceBucket source_bucket{};
  bool checks_etags = true;
  bool verifies_bytes = false;
  std::string argument{};  // for a TaskRunner
  // Two workers must never synchronize one version, so a lost order of a standby is not sent again.
  bool is_standby = false;
  bool is_urgent = false;  // no pass delays it
  TransferSize size{};

  std::size_t lane() const { return is_urgent ? 1 + static_cast<std::size_t>(size) : 0; }
};
BOOST_DESCRIBE_STRUCT(OrderContext, (),
                      (bucket, incarnation, import_epoch, source, source_bucket, checks_etags,
                       verifies_bytes, argument, is_standby, is_urgent, size))

// The tasks of a key are adjacent, and start in order. Any task can be repeated.
struct Order {
  OrderContext context{};
  std::vector<VersionTask> tasks{};
};
BOOST_DESCRIBE_STRUCT(Order, (), (context, tasks))

// The first request has the order. Each further one renews its lease.
struct OrderRequest {
  std::uint64_t id = 0;
  std::optional<Order> order{};
  bool cancels = false;
  std::uint64_t bytes_per_second = 0;  // of all orders of the worker; 0: no limit
  std::uint32_t requests_max = 0;
  std::optional<std::int64_t> held_after_ms{};  // see OrderScope::wait_while_held()
  bool is_forwarding = false;  // the order is exempt from the limits, and does not change them
};
BOOST_DESCRIBE_STRUCT(OrderRequest, (),
                      (id, order, cancels, bytes_per_second, requests_max, held_after_ms,
                       is_forwarding))

struct TaskResult {
  Outcome outcome{};
  std::string detail{};
  std::uint64_t fingerprint = 0;  // of what Action::verify has found on both sides
  bool is_removal_late = false;   // the source may have removed it before the recorded time
  bool is_ahead = false;          // the source no longer had the state of the last row
};
BOOST_DESCRIBE_STRUCT(TaskResult, (), (outcome, detail, fingerprint, is_removal_late, is_ahead))

struct OrderStatus {
  bool has_ended = false;
  std::uint64_t bytes_read = 0;       // from the source, so far
  std::uint64_t versions_copied = 0;  // so far
  std::vector<TaskResult> results{};  // one for each task, unless the order was aborted
  std::string abort_reason{};         // no other task of this bucket could succeed either

  Error abort_error() const { return make_error(ErrorCode::Unavailable, abort_reason); }
};
BOOST_DESCRIBE_STRUCT(OrderStatus, (),
                      (has_ended, bytes_read, versions_copied, results, abort_reason))

}  // namespace predastore::copy
