#include "copy/source/source_lease.h"

#include <fmt/format.h>

#include <utility>

namespace predastore::copy {
namespace {

constexpr std::size_t kSourceLeasesMax = 8;
constexpr Duration kSourceLeaseDuration = 20s;  // the CLI waits 25 s for a response
constexpr SourceOptions kLeasedSourceOptions{.connections_max = 16, .retry_timeout = 4s};

}  // namespace

Result<std::unique_ptr<SourceLease>> SourceLeases::acquire(SourceSpec spec) {
  if (is_stopped_) return make_error(ErrorCode::Unavailable, "the node is shutting down");
  if (leases_.size() >= kSourceLeasesMax)
    return make_error(ErrorCode::Unavailable, "the node is checking too many sources; retry later");
  std::string endpoint = spec.endpoint;
  SourceOptions options = kLeasedSourceOptions;
  if (spec.directories) options.relay = relay_;
  PREDA_TRY(auto source, make_source(env_, std::move(spec), options));
  return std::make_unique<SourceLease>(*this, std::move(endpoint), std::move(source));
}

void SourceLeases::stop() {
  is_stopped_ = true;
  for (SourceLease* lease : leases_) lease->stop();
}

SourceLease::SourceLease(SourceLeases& owner, std::string endpoint, std::unique_ptr<Source> source)
    : owner_(owner),
      endpoint_(std::move(endpoint)),
      source_(std::move(source)),
      timer_(owner.env_.clock.call_at(owner.env_.clock.now() + kSourceLeaseDuration,
                                      [this] { stop(); })) {
  owner_.leases_.insert(this);
}

SourceLease::~SourceLease() {
  owner_.env_.clock.cancel(timer_);
  owner_.leases_.erase(this);
  stop();
}

void SourceLease::stop() {
  source_->stop();
  if (stop_hook_) stop_hook_();
}

Error SourceLease::failure(Error error) const {
  if (owner_.is_stopped_) return make_error(ErrorCode::Unavailable, "the node is shutting down");
  if (error.code != ErrorCode::Cancelled) return make_error(ErrorCode::Io, std::move(error.detail));
  return make_error(
      ErrorCode::Io,
      fmt::format("{} did not respond within {} s. Check its load and the network, and retry",
                  endpoint_, kSourceLeaseDuration / 1s));
}

}  // namespace predastore::copy
