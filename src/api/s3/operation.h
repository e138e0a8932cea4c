#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "env/task.h"
#include "s3wire/error_table.h"
#include "s3wire/level.h"

namespace predastore::s3 {

struct Call;
struct Reply;
using Handler = Task<S3Result<Reply>>(Call& call);

// The IAM action of an operation, such as "s3:GetObject". It has no default, so every row must name
// one.
struct RequiredAction {
  constexpr RequiredAction(const char* action) : name(action) {}  // NOLINT: implicit in the table
  std::string_view name;
};

// One S3 operation: its implementation, its requirements, and how requests select it.
struct OperationInfo {
  std::string_view name;  // AWS's name, for logs and metrics
  Handler* handler;       // null: NotImplemented
  RequiredAction action;
  std::string_view method;
  Level level;
  // Query parameters that select this operation ("uploads", "list-type=2").
  std::string_view selector{};
  std::string_view selector2{};
  std::string_view selecting_header{};  // "x-amz-copy-source"
  std::string_view parameters{};        // other query parameters, separated by spaces

  bool is_read() const { return method == "GET" || method == "HEAD"; }
  bool takes_version() const { return parameters.find("versionId") != std::string_view::npos; }
  // S3 does not reserve these selectors, so other operations treat them as unknown parameters.
  bool reads_feed() const { return selector == "changes" || selector == "events"; }
  // The gateway itself serves CORS preflights, which are never signed.
  bool is_signed() const { return method != "OPTIONS"; }
  bool is_built() const { return handler != nullptr || !is_signed(); }
};

// May be there many times.
inline constexpr std::string_view kTagKeysParameter = "tagKeys";

// Every operation of S3, built or not. The router, the documentation and the tests read this one
// table.
std::span<const OperationInfo> operation_table();

}  // namespace predastore::s3
