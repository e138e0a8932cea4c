#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "replication/push/content.h"
#include "replication/push/remote_bucket.h"

namespace predastore::push {

// One key at a destination, and the task that changes it.
struct RemoteKey {
  Environment env;
  const RemoteBucket& remote;
  std::string key;
  std::function<Result<void>()> check_wanted;  // before each write
};

enum class PartSizes : std::uint8_t { original, equal };

// Replaces or deletes the current object of one key at the destination. It repeats a write only
// after HEAD has shown that the key is unchanged. Conflict: the key has changed, possibly through
// this writer. Errors of this cluster are an copy::source_error(). References outlive it.
class ReplicaWriter {
 public:
  // `seen` is the current object.
  ReplicaWriter(const RemoteKey& place, RemoteObject seen);

  // Falls back to equal parts. Returns the response that has committed the object.
  Task<Result<s3client::Response>> upload(Content& content, Fields headers, PartSizes sizes);
  Task<Result<void>> remove();

  bool may_arrive_late() const { return may_arrive_late_; }
  bool has_changed_parts() const { return has_changed_parts_; }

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
  Task<Result<void>> check_unchanged();

  const RemoteKey& place_;
  const RemoteBucket& remote_;
  const std::string& key_;
  RemoteObject seen_;
  Content* content_ = nullptr;
  std::vector<Part> parts_;
  std::vector<std::string> part_etags_;
  std::size_t next_part_ = 0;
  std::string upload_id_;
  bool may_arrive_late_ = false;
  bool has_changed_parts_ = false;
};

}  // namespace predastore::push
