#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "copy/source/request.h"
#include "replication/push/capabilities.h"
#include "replication/push/replica.h"
#include "s3client/client.h"

namespace predastore::push {

using copy::s3source::Request;
using ServiceSpec = copy::SourceSpec;

// The connections of one loop to one target.
struct Service {
  Service(Clock& clock, ServiceSpec its_spec, std::unique_ptr<s3client::Client> its_client);

  ServiceSpec spec;
  std::unique_ptr<s3client::Client> client;
  s3client::Gate items;              // limits those that are being sent
  s3client::Gate encryption_checks;  // one at a time
  Capabilities capabilities;
  bool has_conditional_writes = true;
};

// One bucket of a target. Used on one loop.
//
// Errors name the request, in printable text without secrets:
//   Unavailable      a network or server error; a write may have been executed
//   NoSpace          the service or the bucket is full
//   Conflict         status 409 or 412
//   NotFound, Unauthorized, Unsupported   status 404, 403 and 501
//   InvalidArgument  any other rejection
//   Cancelled        after ServicePool::stop()
class RemoteBucket {
 public:
  RemoteBucket(std::shared_ptr<Service> service, std::string name)
      : service_(std::move(service)), name_(std::move(name)) {}

  Service& service() const { return *service_; }
  const std::string& name() const { return name_; }

  Support support_of(const Capabilities::Header& header) const {
    return service_->capabilities.of(name_, header);
  }
  void set_support(const Capabilities::Header& header, Support support) const {
    service_->capabilities.set(name_, header, support);
  }

  // For the bucket, if the key is empty.
  Request request(const char* method, const std::string& key,
                  const std::string& version_id = {}) const;
  Task<Result<s3client::Response>> call(const Request& request) const;

  Task<Result<RemoteObject>> head(std::string key) const {
    return head_version(std::move(key), {});
  }
  Task<Result<RemoteObject>> head_version(std::string key, std::string version_id) const;
  // Whether the service says that no object can have this key. A HEAD has no error code.
  Task<Result<bool>> rejects_key(std::string key) const;
  // Unsupported if the service has no tags.
  Task<Result<Fields>> fetch_tags(std::string key, std::string version_id) const;
  // Replaces the tags, the retention or the legal hold. An empty document deletes the tags.
  Task<Result<void>> set_detail(std::string key, std::string version_id, const char* subresource,
                                std::string document) const;
  Task<Result<s3client::Response>> fetch_setting(const char* subresource) const;
  // Uses the token and the prefix of `after`.
  Task<Result<copy::SourcePage>> list(copy::ListMarker after, unsigned keys_max) const;
  // The newest 1,000.
  Task<Result<std::vector<copy::SourceVersion>>> list_versions(std::string key) const;
  // Succeeds if the bucket exists, and the keys may list it.
  Task<Result<void>> ping() const;
  // Succeeds if the service accepts the keys. It needs no bucket.
  Task<Result<void>> check_keys() const;
  // See s3wire/lineage.h. Empty for other services than Predastore.
  struct Lineage {
    std::string id{};
    std::string position{};
    bool is_rolled_back = false;  // it lacks the known position
  };
  Task<Result<Lineage>> fetch_lineage(std::string known_position) const;

 private:
  Task<Result<s3client::Response>> send(const Request& request) const;

  std::shared_ptr<Service> service_;
  std::string name_;
};

// The x-amz-version-id of a response. Empty for the null version.
std::string version_id_in(const s3client::Response& response);

inline constexpr Duration kRequestIdleTimeout = 30s;
inline constexpr Duration kOperatorIdleTimeout = 10s;  // while an operator waits

// Shares the services of one loop.
class ServicePool {
 public:
  ServicePool(Environment env, Duration idle_timeout) : env_(env), idle_timeout_(idle_timeout) {}

  Result<RemoteBucket> open(const ServiceSpec& spec, std::string bucket);
  void sweep();  // closes those that are not in use
  void stop();

 private:
  Environment env_;
  Duration idle_timeout_;
  std::vector<std::shared_ptr<Service>> services_;
  bool is_stopped_ = false;
};

}  // namespace predastore::push
