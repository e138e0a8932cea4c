#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "sim/cluster.h"

namespace predastore::sim {

// Faults of single drives: input/output errors, no answers, no room. Of each machine at most
// `budget` drives are impaired at once. What was stored on them stays. A drive that was taken out
// for its errors comes back with a restart of its node, and counts as impaired until then.
//
// With `has_spare`, operators let drives leave as well, one of a machine at a time: the others are
// enough for all shards of a chunk.
class DriveFaults {
 public:
  struct Options {
    std::size_t drive_count = 0;  // of each machine
    std::size_t budget = 0;
    bool has_spare = false;
  };
  DriveFaults(Scheduler& scheduler, Cluster& cluster, std::uint64_t seed, Options options);
  ~DriveFaults() { stop(); }
  DriveFaults(const DriveFaults&) = delete;
  DriveFaults& operator=(const DriveFaults&) = delete;

  void start();
  void stop();  // no further faults; what lasts is ended
  std::uint64_t fault_count() const { return fault_count_; }
  // At the next start of the machine.
  std::set<std::size_t> leaving(std::size_t machine) const;
  std::function<void(const std::string& line)> on_event;

 private:
  enum class Kind : std::uint8_t { errors, hang, full };
  struct Place {
    std::size_t machine = 0;
    std::size_t drive = 0;
    friend auto operator<=>(const Place&, const Place&) = default;
  };

  void arrange();
  void act();
  void change_leaver(std::size_t machine, std::size_t drive);
  void impair(Place place, Kind kind);
  void relieve(Place place);
  Result<void> look(std::size_t machine, DiskOperation operation, const std::string& path) const;
  static std::string directory_of(std::size_t drive);
  void say(const std::string& line);

  Scheduler& scheduler_;
  Cluster& cluster_;
  SimRandom random_;
  Options options_;
  std::map<std::size_t, std::size_t> leaving_;  // by machine
  bool is_running_ = false;
  Scheduler::TimerId next_ = 0;
  std::map<Place, std::pair<Kind, Scheduler::TimerId>> impaired_;
  std::uint64_t fault_count_ = 0;
};

}  // namespace predastore::sim
