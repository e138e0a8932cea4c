#pragma once

#include "cluster/members/member_replica.h"
#include "env/periodic_task.h"
#include "meta/settings_service.h"

namespace predastore::cluster {

// Lets replicas vote that are to do so once they have caught up: those that took the place of a
// voter (`node replace`). That they are to is a setting of the metadata (kPromotion), so
// that the next leader goes on. Runs on the leader. Used on one loop.
class Promotions final : public PeriodicTask {
 public:
  // All outlive this.
  Promotions(Environment env, meta::SettingsService& meta, MemberReplica& members);

  bool is_enabled() const override { return members_.leads(); }

 private:
  Task<Result<void>> run_once() override;
  Task<bool> is_done(NodeId node, Instant deadline);

  Environment env_;
  meta::SettingsService& meta_;
  MemberReplica& members_;
};

}  // namespace predastore::cluster
