#pragma once

#include <functional>
#include <memory>
#include <set>
#include <utility>

#include "copy/source/source.h"

namespace predastore::copy {

class SourceLease;

// Connects admin requests to a source, and bounds their number and duration. Used on one loop.
// Outlives its leases.
class SourceLeases {
 public:
  explicit SourceLeases(Environment env) : env_(env) {}

  // Without this call, directories are no valid source. `relay` outlives the leases.
  void allow_directories(NodeId self, Relay* relay) {
    self_ = self;
    relay_ = relay;
  }
  std::optional<NodeId> default_directory_node() const { return self_; }

  // InvalidArgument for an invalid spec. Unavailable after stop(), or with too many leases.
  Result<std::unique_ptr<SourceLease>> acquire(SourceSpec spec);
  // Interrupts all calls to sources, so that a shutdown does not wait for them.
  void stop();

 private:
  friend class SourceLease;

  Environment env_;
  std::optional<NodeId> self_;
  Relay* relay_ = nullptr;
  std::set<SourceLease*> leases_;
  bool is_stopped_ = false;
};

// A source that stops before the admin request times out. All calls to the source must have
// returned before the lease is destroyed.
class SourceLease {
 public:
  SourceLease(SourceLeases& owner, std::string endpoint, std::unique_ptr<Source> source);
  SourceLease(const SourceLease&) = delete;
  SourceLease& operator=(const SourceLease&) = delete;
  ~SourceLease();

  Source& source() { return *source_; }
  // `hook` stops another client of the same source, which outlives the lease.
  void on_stop(std::function<void()> hook) { stop_hook_ = std::move(hook); }
  void stop();
  // Converts an error of the source to Io, which distinguishes it from this cluster's errors.
  // During a shutdown it is Unavailable, so that the caller retries on another node.
  Error failure(Error error) const;

 private:
  SourceLeases& owner_;
  std::string endpoint_;
  std::unique_ptr<Source> source_;
  std::function<void()> stop_hook_;
  Clock::TimerId timer_;
};

}  // namespace predastore::copy
