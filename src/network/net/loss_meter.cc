#include "net/loss_meter.h"

#include <algorithm>
#include <cmath>

namespace predastore::net {
namespace {

constexpr double kDecayPerUpdate = 0.99;
constexpr double kReportedLossMin = 0.005;
constexpr double kReportedPacketsMin = 50;  // a busy or restarting peer causes a few

}  // namespace

void LossMeter::add(PacketCounts counts) {
  new_sent_ += counts.sent;
  if (counts.resent > 0) new_resent_ += counts.resent;
}

void LossMeter::update() {
  resent_ = resent_ * kDecayPerUpdate + static_cast<double>(new_resent_.exchange(0));
  sent_ = sent_ * kDecayPerUpdate + static_cast<double>(new_sent_.exchange(0));
}

std::uint32_t LossMeter::loss_permille() const {
  if (resent_ < kReportedPacketsMin || resent_ < sent_ * kReportedLossMin) return 0;
  return static_cast<std::uint32_t>(std::lround(1000 * resent_ / std::max(sent_, resent_)));
}

}  // namespace predastore::net
