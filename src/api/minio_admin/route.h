#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "minio_admin/call.h"

namespace predastore::admin {
class Dispatcher;
}

namespace predastore::minio_admin {

enum class Encrypted : std::uint8_t { nothing, request, response, both };

// A route about identities. Its handler runs in the thread pool, possibly several times. Unless the
// method is GET, it has a transaction.
struct IdentityRoute {
  std::string_view method;
  std::string_view path;
  std::string_view operation;  // for logs and metrics
  // A caller who can have none of these IAM actions is rejected before the body is read.
  std::string_view actions;
  Result<void> (*handler)(const Call&);
  Encrypted encrypted = Encrypted::nothing;
  // Authorizes the target in the query, before the body is read.
  Result<void> (*authorize_target)(const Call&) = nullptr;

  bool encrypts(Encrypted body) const { return encrypted == body || encrypted == Encrypted::both; }
};

// The parts of a node that cluster routes use. They belong to the home loop.
struct Cluster {
  admin::Dispatcher& dispatcher;
};

struct ClusterCall {
  const Call& call;
  const Cluster& cluster;
  access::AccessStatePtr state;
};

// A route that our admin API authorizes and serves. Its handler runs on the home loop.
struct ClusterRoute {
  std::string_view method;
  std::string_view path;
  std::string_view operation;
  Task<Result<void>> (*handler)(const ClusterCall&);
  // Runs before the body is read. The handler authorizes the caller again.
  Task<Result<void>> (*authorize)(const ClusterCall&);
  bool is_request_encrypted = false;
};

// docs/reference/minio.md lists the same routes.
std::span<const IdentityRoute> user_routes();
std::span<const IdentityRoute> group_routes();
std::span<const IdentityRoute> policy_routes();
std::span<const IdentityRoute> attachment_routes();
std::span<const IdentityRoute> service_account_routes();
std::span<const ClusterRoute> cluster_routes();
std::span<const ClusterRoute> config_routes();

}  // namespace predastore::minio_admin
