#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "sim/cluster.h"

namespace predastore::sim {

class MetadataDrives;

// Which faults a run may have. Each run draws which are on, so that some are seen alone and some
// together.
struct FaultMix {
  bool kill = false;       // the process ends, the machine stays
  bool power = false;      // the machine ends, unsynced writes are lost in part
  bool pause = false;      // nothing of the process runs for a while
  bool partition = false;  // cut off from everybody
  bool one_way = false;    // one direction of one link is cut
  bool clog = false;       // one direction of one link is slow
  bool losses = false;     // streams and connections break
  bool all_down = false;   // all machines lose power at once
  bool slow_disk = false;
  bool wrong_clock = false;  // wall clocks are off and drift
  bool wipe = false;         // the metadata of a machine is lost for good
  bool hang = false;         // a disk under Raft's log, mostly a leader's: nothing on it ends
  bool stand_still = false;  // as pause, for up to 45 s
  bool away = false;         // as kill, for so long that the others' logs go on without it
  bool slow_sync = false;    // every sync of a machine takes up to a second
  bool slow_link = false;    // a machine has 2 to 20 Mbit/s

  // These strike the drive with the active metadata, also just after a change of voters.
  bool metadata_loss = false;      // while a passive copy or other voters can replace it
  bool metadata_rollback = false;  // while a passive copy is in sync
  bool metadata_errors = false;    // EIO, until an operator restarts the node
  bool bad_sector = false;         // as metadata_errors, without the restart
  bool late_records = false;  // a loss does not wait until the drives have recorded three voters

  bool late_mount = false;  // a data drive appears after the node has started

  // All machines lose power, one voter's metadata is rolled back, and all return together.
  bool voter_rollback = false;
  // The same rollback while the other voters run. No seed draws it: they do not wait for the newest
  // log, and Raft assumes that votes are durable.
  bool lone_rollback = false;

  Duration interval = 1s;  // between faults, on average
  Duration longest = 6s;   // that one lasts

  struct Flag {
    const char* name;  // in scenario files
    bool FaultMix::* member;
  };
  static std::span<const Flag> flags();
  static FaultMix draw(SimRandom& random);
  static FaultMix draw_for_nodes(SimRandom& random);  // adds the slow parts and the metadata drive
  std::string to_string() const;
};

// Makes and ends faults at drawn times. Never more machines are impaired at once than the budget
// allows, but for all_down, which loses nothing that was synced.
class FaultInjector {
 public:
  FaultInjector(Scheduler& scheduler, Cluster& cluster, std::uint64_t seed, FaultMix mix,
                std::size_t budget);
  ~FaultInjector() { stop(); }

  // Whether a machine's replica is again what it was before it was wiped; until then nothing else
  // happens to anybody beyond the budget. Before start().
  std::function<bool(std::size_t machine)> is_whole;
  std::function<std::optional<std::size_t>()> find_leader;  // may be empty
  MetadataDrives* metadata = nullptr;  // required by the faults of metadata and mounts
  bool is_grown = false;               // the cluster started with fewer than three voters
  void start();
  void note_voter_change();
  // The machine has lost all of its drives, including that of its active metadata. It returns to
  // the replica that it left in its data directory.
  void note_reverted_replica(std::size_t machine);
  // Whether the machine may hold an outdated or damaged replica that still has its id.
  bool may_hold_bad_replica(std::size_t machine) const;
  // Whether a fault explains that the machine's replica has failed, or that its process exits.
  bool explains_failure(std::size_t machine) const;
  // No further faults; what lasts is ended, and whoever is down is started.
  void stop();
  std::uint64_t fault_count() const { return fault_count_; }
  // Machines that were wiped and are not whole yet.
  const std::set<std::size_t>& wiped() {
    look_at_wiped();
    return wiped_;
  }
  // Called with a line for each fault and each end of one.
  std::function<void(const std::string& line)> on_event;

 private:
  enum class Kind : std::uint8_t {
    kill,
    power,
    pause,
    partition,
    one_way,
    clog,
    wipe,
    hang,
    stand_still,
    away,
    slow_sync,
    slow_link,
    metadata_loss,
    metadata_rollback,
    metadata_errors,
    bad_sector,
    late_mount
  };
  struct Impairment {
    Kind kind;
    std::size_t other = 0;
    Scheduler::TimerId end_timer = 0;
  };

  void arrange();
  void act();
  void impair(std::size_t machine, Kind kind);
  void impair_storage(std::size_t machine, Kind kind);
  bool is_tolerated(std::size_t machine, Kind kind) const;
  void take_snapshots();
  void strike_metadata();
  void wipe_again();
  Duration draw_duration(Kind kind);
  void relieve(std::size_t machine);
  void all_lose_power(std::optional<std::size_t> rolled_back);
  std::optional<std::size_t> choose_rolled_back_voter();
  bool is_starting_cold() const { return rolled_back_ && wiped_.contains(*rolled_back_); }
  void look_at_wiped();
  void say(const std::string& line);
  std::vector<Kind> kinds() const;
  std::vector<Kind> metadata_kinds() const;

  Scheduler& scheduler_;
  Cluster& cluster_;
  SimRandom random_;
  std::optional<std::size_t> rolled_back_;  // by the last voter_rollback
  FaultMix mix_;
  std::size_t budget_;
  bool is_running_ = false;
  Scheduler::TimerId next_ = 0;
  Scheduler::TimerId strike_ = 0;
  std::map<std::size_t, Impairment> impaired_;
  std::set<std::size_t> wiped_;  // and not whole yet
  std::set<std::size_t> reverted_;
  std::uint64_t fault_count_ = 0;
};

}  // namespace predastore::sim
