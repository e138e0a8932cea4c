#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "access/identity/transaction.h"
#include "access/rules/lists.h"
#include "s3/minio_admin_protocol.h"

namespace predastore::minio_admin {

namespace json = boost::json;
namespace pb = access::pb;
using access::Entity;
using access::Record;
using Records = std::vector<const Record*>;

// The parameters of an IAM action.
using Arguments = std::vector<std::pair<std::string, std::string>>;

// One execution of a route against one state. A route is a sequence of IAM actions, which the IAM
// API's own code authorizes.
struct Call {
  const s3::MinioAdminRequest& request;
  const access::AccessState& state;
  std::int64_t now_ms;
  s3::MinioAdminResponse& response;
  access::Transaction* transaction = nullptr;  // for routes that write

  const access::Identity& caller() const { return *request.identity; }
  const std::string& account() const { return caller().account.id; }

  // Unauthorized unless IAM would allow the action. Its target need not exist.
  Result<void> authorize(std::string_view action, const Arguments& arguments) const;
  // Authorizes and runs the action.
  Result<void> perform(std::string_view action, const Arguments& arguments) const;
  // Authorizes CreateAccessKey. The result has the policy and expiry that a new key inherits.
  Result<pb::AccessKey> authorize_new_key(const Arguments& owner) const;
  // Unauthorized unless one of the space-separated IAM actions can be allowed on some resource.
  Result<void> authorize_any_of(std::string_view actions) const;

  // An entity of the caller's account. As in MinIO, the case of the name must match.
  const Record* find(Entity::Kind kind, std::string_view name) const;
  Result<const Record*> get(Entity::Kind kind, std::string_view name) const;
  Records records_of(const access::Strings& ids) const;

  // A required query parameter, which is also audited.
  Result<std::string> parameter(std::string_view name) const;
  std::vector<std::string> parameter_values(std::string_view name) const;
  // Adds a parameter of a change to the audit log.
  void audit(std::string_view name, std::string value) const;
  void respond(const json::value& body) const;
  // Replaces the default error code. `code` must be a literal.
  Error fail(std::string_view code, Error error) const;
};

// The sorted names of entities.
json::array name_list(const Records& entities);
std::string comma_separated_names(const Records& entities);

}  // namespace predastore::minio_admin
