#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "importer/source/source.h"
#include "rpc/rpc.h"

// The messages between the leader and the workers of an import, as JSON.
namespace predastore::importer {

// Values of VersionTask::action.
inline constexpr const char* kCopyAction = "copy";
inline constexpr const char* kRemoveAction = "remove";  // if the source confirms that it is gone
inline constexpr const char* kCheckAction = "check";    // compares, and updates tags and lock
// Only requests that confirmation. Other nodes get it from feature::kImportMarks on.
inline constexpr const char* kMarkAction = "mark";

struct VersionTask {
  std::string action{};
  SourceVersion version{};
  std::string position{};  // in hexadecimal
  std::string argument{};  // for a TaskRunner
};
BOOST_DESCRIBE_STRUCT(VersionTask, (), (action, version, position, argument))

struct OrderContext {
  std::string bucket{};
  std::uint64_t incarnation = 0;
  std::uint64_t import_epoch = 0;
  SourceSpec source{};
  SourceBucket source_bucket{};
  bool checks_etags = true;
  bool verifies_bytes = false;
  std::string argument{};  // for a TaskRunner
};
BOOST_DESCRIBE_STRUCT(OrderContext, (),
                      (bucket, incarnation, import_epoch, source, source_bucket, checks_etags,
                       verifies_bytes, argument))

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
};
BOOST_DESCRIBE_STRUCT(OrderRequest, (), (id, order, cancels, bytes_per_second, requests_max))

// Values of TaskResult::outcome, besides kSkipped, kFailed and kContent.
inline constexpr const char* kDone = "done";
inline constexpr const char* kGone = "gone";  // deleted or replaced at the source since the listing
inline constexpr const char* kKept = "kept";  // not removed, because the source still has it

struct TaskResult {
  std::string outcome{};
  std::string detail{};
};
BOOST_DESCRIBE_STRUCT(TaskResult, (), (outcome, detail))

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

}  // namespace predastore::importer
