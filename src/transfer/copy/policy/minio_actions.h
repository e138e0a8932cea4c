#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "copy/policy/minio_statement.h"

namespace predastore::copy {

enum class ActionTarget : std::uint8_t {
  service,
  bucket,
  object,
  object_by_bucket,  // MinIO checks the bucket, and this cluster the object
};

// An action of this cluster, and the action that MinIO checks for the same requests.
struct ActionMapping {
  std::string_view name;
  ActionTarget target;
  std::string_view other_source{};  // if MinIO checks another action than `name`

  std::string_view source() const { return other_source.empty() ? name : other_source; }
};

// Imported policies allow no other actions. Among those left out are the ones that change ACLs,
// ownership and public access blocks, which MinIO does not have.
std::span<const ActionMapping> action_mappings();

// Whether MinIO applies the statement's Action or NotAction to one of its own actions.
bool covers_action(const MinioStatement& statement, std::string_view action);

}  // namespace predastore::copy
