#pragma once

#include <optional>
#include <string>
#include <vector>

#include "copy/control.h"
#include "copy/orders/order_sender.h"
#include "standby/control/requests.h"
#include "standby/mirror/mirror.h"

namespace predastore::standby {

// The parts of a node that serve an operator's request. They outlive its task.
struct ControlContext {
  copy::ControlContext local;
  MirrorContext mirror;
  copy::OrderSender::Parts workers;
};

struct StartRequest {
  copy::SourceSpec source{};
  std::vector<std::string> buckets{};
  bool wants_all_buckets = false;
  std::optional<bool> follows_identities{};
  request::Settings settings{};
  bool accepts_divergence = false;
};

// Checks the source and the local buckets, and starts the standby. For an existing one, it replaces
// the source's address and credentials and extends the selection; a paused standby stays paused.
// A failure of the source is Io; see copy::SourceLease.
Task<Result<void>> start_standby(const ControlContext* context, StartRequest wanted);

}  // namespace predastore::standby
