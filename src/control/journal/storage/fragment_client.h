#pragma once

#include <map>
#include <optional>
#include <vector>

#include "journal/storage/catalog.h"
#include "journal/storage/fragment_store.h"

namespace predastore::journal {

struct Listing {
  Catalog catalog;
  std::map<DriveAddress, Error> failures;  // drives that could not be listed
};

// The journal files on the drives of all nodes. Used on one loop; close() before destruction.
class FragmentClient {
 public:
  // Both outlive this. `remote` may be null if only `self` is called.
  FragmentClient(Environment env, NodeId self, FragmentStore& local, rpc::Client* remote)
      : env_(env),
        self_(self),
        local_(local),
        remote_(remote),
        local_calls_(env.executor, env.clock) {}

  Task<Result<Response>> call(NodeId node, rpc::MessageType type, Request request,
                              Instant deadline);
  // These call all nodes concurrently.
  Task<std::map<NodeId, Result<Response>>> survey(std::vector<NodeId> nodes, Instant deadline);
  Task<std::map<NodeId, Result<Response>>> survey(std::vector<NodeId> nodes, Instant deadline,
                                                  Request request);
  Task<Listing> list(std::vector<DriveAddress> drives, Duration page_timeout);
  Task<void> remove(std::vector<Piece> pieces, Instant deadline);  // best effort

  NodeId self() const { return self_; }
  // Sent with every request.
  void set_retained_after(std::optional<std::uint64_t> index) { retained_after_ = index; }
  void cancel();  // local calls fail from now on, including those that wait
  Task<void> close();

 private:
  // A call to a local drive that hangs outlives its caller.
  using LocalCall = std::optional<Result<Response>>;
  Task<void> execute_locally(rpc::MessageType type, Request request, Instant deadline,
                             std::shared_ptr<LocalCall> pending);
  Task<void> survey_node(NodeId node, Request request, Instant deadline,
                         std::map<NodeId, Result<Response>>* responses);
  Task<Result<void>> list_pages(DriveAddress drive, Duration page_timeout, Catalog* catalog);
  Task<void> list_drive(DriveAddress drive, Duration page_timeout, Listing* listing);
  Task<Result<void>> remove_from(DriveAddress drive, std::vector<std::string> names,
                                 Instant deadline);

  Environment env_;
  NodeId self_;
  FragmentStore& local_;
  rpc::Client* remote_;
  std::optional<std::uint64_t> retained_after_;
  bool is_cancelled_ = false;
  Signal local_call_ended_{env_.clock};
  TaskGroup local_calls_;
};

}  // namespace predastore::journal
