#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "copy/orders/order_scope.h"
#include "replication/push/remote_bucket.h"

namespace predastore::push {

// Replaces or deletes the current object of one key at the destination. It repeats a write only
// after HEAD has shown that the key is unchanged. Conflict: the key has changed, possibly through
// this writer. Errors of this cluster are an copy::source_error(). References outlive it.
class ReplicaWriter {
 public:
  // `seen` is the current object.
  ReplicaWriter(copy::OrderScope& scope, const RemoteBucket& remote, std::string key,
                RemoteObject seen);

  // Keeps the part sizes if it can. Returns the response that has committed it.
  Task<Result<s3client::Response>> upload(object::ObjectReader& reader, Fields headers);
  Task<Result<void>> remove();

  bool may_arrive_late() const { return may_arrive_late_; }

 private:
  struct Part : copy::SourcePart {
    explicit Part(const SourcePart& range) : SourcePart(range) {}
    std::string md5{};  // raw; empty until it is known
  };

  Task<Result<s3client::Response>> upload_parts(Fields headers);
  Task<Result<s3client::Response>> fill_and_complete();
  Task<Result<void>> send_next_parts();
  Task<Result<void>> send_part(std::size_t index);
  Task<Result<s3client::Response>> commit(Request request, Part* body);
  Task<Result<s3client::Response>> attempt(Request request, Part* body);
  Task<Result<void>> compute_md5(Part* part);
  Task<Result<void>> check_unchanged();

  copy::OrderScope& scope_;
  const RemoteBucket& remote_;
  std::string key_;
  RemoteObject seen_;
  object::ObjectReader* reader_ = nullptr;
  std::vector<Part> parts_;
  std::vector<std::string> part_etags_;
  std::size_t next_part_ = 0;
  std::string upload_id_;
  bool may_arrive_late_ = false;
};

}  // namespace predastore::push
