#pragma once

#include <string>
#include <string_view>

#include "minio_admin/call.h"

namespace predastore::minio_admin {

// A user or group, whose IAM actions differ only in that word.
struct Holder {
  Entity::Kind kind;
  std::string name;

  // "Attach" gives AttachUserPolicy or AttachGroupPolicy.
  std::string action(std::string_view verb, std::string_view object = "Policy") const;
  // Adds UserName or GroupName.
  Arguments arguments(Arguments others = {}) const;
};

// Authorizes the listing.
Result<Records> attached_policies(const Call& call, const Entity& entity);
// Deletes a user or group with its inline policies and attachments.
Result<void> delete_holder(const Call& call, const Entity& entity);

}  // namespace predastore::minio_admin
