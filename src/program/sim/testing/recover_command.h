#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "drives/copies/metadata_copies.h"
#include "journal/restore/drive_scan.h"
#include "procedures/recovery/replica_steps.h"
#include "sim/cluster.h"
#include "sim/key_value.h"

namespace predastore::sim {

// `predastore recover --yes` on a machine whose server is stopped.
class RecoverCommand {
 public:
  RecoverCommand(Scheduler& scheduler, Cluster& machines, std::size_t machine, node::Config config)
      : config_(std::move(config)),
        disk_(machines.disk(machine)),
        life_(scheduler, disk_, machines.network(), machines.node_of(machine), "recover",
              disk_.incarnation()) {
    for (std::uint32_t i = 0; i < config_.drive_count; ++i)
      drives_.push_back({{i + 1}, "/data/drives/" + std::to_string(i)});
    for (std::size_t i = 0; i < machines.size(); ++i) {
      const NodeId id = machines.node_of(i);
      options_.nodes[id] = "n" + std::to_string(i + 1);
      life_.transport->set_address(id, options_.nodes[id] + ":7700");
    }
  }
  Result<journal::RecoveryPlan> run(bool accepts_loss, Instant deadline) {
    return try_run(life_.host.process, run_and_close(accepts_loss), deadline).value();
  }
  // False: the server would exit.
  bool finds_metadata(Instant deadline) {
    return try_run(life_.host.process, check_and_close(), deadline).value();
  }

  kms::Keyring keys;                      // that the operator supplies
  std::vector<backup::NeededKey> needed;  // after a restore

 private:
  Task<bool> check_and_close() {
    const drives::MakeDrive plain_access;
    const auto found = co_await drives::check_metadata_exists(env_, config_, plain_access);
    co_await client_.close();
    co_await life_.transport->stop();
    co_return found.has_value();
  }
  Task<Result<journal::RecoveryPlan>> run_and_close(bool accepts_loss) {
    auto plan = co_await plan_and_act(accepts_loss);
    co_await client_.close();
    co_await life_.transport->stop();
    co_return plan;
  }
  Task<Result<journal::RecoveryPlan>> plan_and_act(bool accepts_loss) {
    journal::Sources sources;
    PREDA_CO_TRY(sources.scan, co_await journal::scan_drives(&env_.clock, &client_, options_));
    PREDA_CO_CHECK(co_await procedures::inspect_replica(env_, config_, open_kv_, &sources));
    PREDA_CO_TRY(const journal::RecoveryPlan plan, journal::plan_recovery(sources, accepts_loss));
    const std::vector<std::uint64_t> groups = journal::groups_of(sources);
    const procedures::ReportMoved ignore = [](const std::vector<std::string>&) {};
    if (plan.step == journal::RecoveryStep::rejoin) {
      PREDA_CO_CHECK(co_await procedures::replace_by_empty(env_, config_, ignore));
    } else if (plan.step == journal::RecoveryStep::recover) {
      const auto cutoff =
          journal::cutoff_for_recovery(sources, env_.clock.wall_now(), accepts_loss);
      PREDA_CO_CHECK(co_await procedures::create_group(env_, config_, open_kv_, cutoff, groups));
    } else if (plan.step == journal::RecoveryStep::restore) {
      const journal::UnwrapKey unwrap =
          std::bind_front(journal::fetch_journal_key, &env_.clock, &client_, options_, keys);
      journal::PieceReader reader{env_.clock, config_.cluster_id, client_, unwrap};
      journal::DriveRestore restore{env_, reader, [](std::uint64_t, std::uint64_t) {}};
      const journal::RestoreTarget newest;
      PREDA_CO_TRY(auto verified, co_await restore.verify(sources.scan.catalog, newest));
      if (sources.local.replica) journal::extend_by_log(verified, sources.local.replica->tail);
      needed = verified.keys.needed_keys();
      PREDA_CO_CHECK(co_await procedures::replace_by_journal(env_, config_, open_kv_, &restore,
                                                             verified, groups, ignore));
    }
    co_return plan;
  }

  node::Config config_;
  SimDisk& disk_;
  Life life_;
  Environment env_ = life_.host.environment();
  cluster::OpenKv open_kv_ = std::bind_front(&open_sim_store, std::ref(disk_));
  journal::ScanOptions options_;
  std::vector<journal::LocalDrive> drives_;
  journal::FragmentStore store_{env_, [this] { return drives_; }};
  rpc::Client remote_{env_, *life_.transport};
  journal::FragmentClient client_{env_, life_.node, store_, &remote_};
};

}  // namespace predastore::sim
