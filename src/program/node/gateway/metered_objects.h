#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "env/environment.h"
#include "jobs/throttle.h"
#include "object/object_store.h"

namespace predastore::node {

// What clients ask of this node at the moment. A request is late when the cluster, not the client,
// has made it wait for longer than kLateAfter: for the first bytes of a download, or for the answer
// after the last bytes of an upload. Any thread.
class ClientMeter {
 public:
  static constexpr Duration kLateAfter = 250ms;
  static constexpr Duration kRememberedFor = 1s;

  explicit ClientMeter(Clock& clock) : clock_(clock) {}

  // A time in which a request waits for the cluster.
  class Waiting {
   public:
    explicit Waiting(ClientMeter& meter);
    ~Waiting() { end(); }
    Waiting(const Waiting&) = delete;
    Waiting& operator=(const Waiting&) = delete;
    void end();

   private:
    ClientMeter& meter_;
    std::multimap<Instant, int>::iterator at_;
    bool is_over_ = false;
  };
  // A request that is under way.
  class Request {
   public:
    explicit Request(ClientMeter& meter);
    ~Request();
    Request(const Request&) = delete;
    Request& operator=(const Request&) = delete;

   private:
    ClientMeter& meter_;
  };

  jobs::ClientLoad load() const;

 private:
  Clock& clock_;
  mutable std::mutex mutex_;  // for all below
  std::uint32_t in_flight_ = 0;
  std::multimap<Instant, int> waiting_;  // since when
  Instant active_{};                     // a request ended
  Instant late_{};                       // one that was late ended its wait
};

// An object store that counts who is at work in it.
class MeteredObjects final : public object::ObjectStore {
 public:
  // `meter` and `objects` outlive this; this outlives the readers.
  // While `has_room` says no, uploads end in NoSpace; it may be empty.
  MeteredObjects(ClientMeter& meter, object::ObjectStore& objects,
                 std::function<bool()> has_room = {})
      : objects_(objects), has_room_(std::move(has_room)), meter_(meter) {}

  Task<Result<ObjectRecord>> put(object::PutRequest request) override;
  Task<Result<std::unique_ptr<object::ObjectReader>>> open(object::ObjectName name,
                                                           object::ReadScope scope) override;
  Task<Result<ObjectRecord>> find(object::ObjectName name, object::PartList parts) override;
  Task<Result<meta::PartRecord>> put_part(object::PutPartRequest request) override;
  Task<Result<std::unique_ptr<object::StagedObject>>> stage(object::PutRequest request) override;

  // Requests without a body are not counted.
  meta::ObjectService& metadata() override { return objects_.metadata(); }

 private:
  Result<void> check_room() const;

  object::ObjectStore& objects_;
  std::function<bool()> has_room_;
  ClientMeter& meter_;
};

}  // namespace predastore::node
