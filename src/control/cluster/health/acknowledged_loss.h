#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/health/report.h"
#include "meta/setting.h"

// A lost chunk that cannot be deleted would keep the cluster degraded, and so hide later faults. An
// acknowledgement changes only the report: the chunk stays in the repair queue, with its shards.
namespace predastore::cluster {

// The digests of the chunks, separated by spaces. A digest includes the layout's generation, so it
// does not cover new damage after a repair.
inline constexpr meta::Setting<std::string> kAcknowledgedLoss{"health/acknowledged"};

// Moves the chunks of `setting` from the report's repair queue to `acknowledged_chunks`.
void exclude_acknowledged(ClusterReport& report, std::string_view setting);

// The unrepairable chunks that are not acknowledged, as far as they can be identified.
std::vector<repair::DamagedChunk> find_new_losses(const ClusterReport& report,
                                                  const repair::HealProgress& leader);

// The new value of the setting, which adds the chunks that the leader has found unrepairable.
Result<std::string> acknowledge_loss(const ClusterReport& report,
                                     const repair::HealProgress& leader);

void warn_of_acknowledged_loss(const ClusterReport& report, Health& health);

}  // namespace predastore::cluster
