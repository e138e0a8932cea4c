#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "env/periodic_task.h"
#include "journal/storage/fragment_client.h"
#include "journal/writer/placement.h"
#include "meta/topology_service.h"

namespace predastore::journal {

// The leader's view of the drives of all nodes. It is refreshed in the background, so that a node
// that is down delays no segment.
class DriveSurvey final : public PeriodicTask {
 public:
  struct Parts {
    meta::TopologyService& topology;
    FragmentClient& client;
    std::function<RsConfig()> default_scheme;
    std::function<bool()> is_active;
  };
  struct View {
    std::vector<DriveAddress> drives{};  // all that work, including those that are being drained
    std::vector<Holder> holders{};       // in order of preference
    RsConfig objects{};                  // the default scheme, with the highest parity in use
    bool has_absent_nodes = false;
    std::set<Pool> full_pools{};  // those with a full drive
    bool has_full_drive = false;  // in every pool
    bool has_unlisted_damage = false;
    friend bool operator==(const View&, const View&) = default;
  };
  DriveSurvey(Clock& clock, Parts parts);

  Task<Result<void>> refresh();
  const View& view() const { return view_; }
  std::uint64_t change_count() const { return change_count_; }  // of the view
  std::uint64_t smallest_drive_bytes() const { return smallest_drive_bytes_; }

  Error describe(DriveAddress drive, const Error& error);  // adds the drive's name
  // A drive that has failed gets no fragments for some time.
  void report_failure(DriveAddress drive, const Error& error);
  void report_success(DriveAddress drive) { failures_.erase(drive); }
  // Why no drive accepts a fragment.
  Error obstacle() const;
  // A repeated error of a drive that otherwise works; empty if there is none.
  std::string persistent_failure() const;

  bool is_enabled() const override { return parts_.is_active(); }

 private:
  struct Failure {
    Error error;
    int count = 0;  // consecutive ones
    Instant retry_at{};
  };
  Task<Result<void>> run_once() override;
  void add_node(View& view, const meta::Topology& topology, const NodeRecord& node,
                const Response& response);

  Clock& node_clock_;
  Parts parts_;
  View view_;
  std::uint64_t change_count_ = 0;
  std::uint64_t smallest_drive_bytes_ = 0;
  std::map<DriveAddress, std::string> names_;
  std::map<DriveAddress, Failure> failures_;
};

}  // namespace predastore::journal
