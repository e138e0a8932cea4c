#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "env/clock.h"
#include "model/ids.h"

namespace predastore::meta {

// The request behind a change, for the bucket's change feed.
struct Cause {
  // Distinguishes the requests that share the command PutObject. The numbers are stored.
  enum class Operation : std::uint8_t { other = 0, post = 1, copy = 2 };
  Operation operation = Operation::other;
  std::string principal{};
  std::string address{};
  std::string request_id{};
  std::string user_agent{};
};

// Apply rejects the write with Reason::document_changed unless the bucket's setting has this
// revision (meta/document_revision.h). Requires feature::kDocumentRevisions.
struct DocumentCondition {
  std::string bucket{};
  std::string name{};
  std::string revision{};
};

// The time until which a write may be executed. Apply refuses a write that comes later, even when
// the node that proposed it is gone.
struct WriteDeadline {
  WriteDeadline(Instant when) : at(when) {}  // NOLINT: most writes have no more than a time
  WriteDeadline(Instant when, std::function<bool()> wanted)
      : at(when), is_wanted(std::move(wanted)) {}
  WriteDeadline(Instant when, Incarnation bucket) : at(when), incarnation(bucket) {}
  Instant at;
  // Asked before each try: false once its client no longer waits. Nothing is asked after the call.
  std::function<bool()> is_wanted;
  // The bucket for which the write was authorized; a later one of that name is NotFound. 0: any.
  Incarnation incarnation{};
  // Set only by the import of that bucket; see meta/imports.h.
  ImportEpoch import_epoch{};
  std::shared_ptr<const Cause> cause{};
  std::shared_ptr<const DocumentCondition> document_condition{};
};

}  // namespace predastore::meta
