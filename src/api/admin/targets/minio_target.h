#pragma once

#include <functional>
#include <map>
#include <span>

#include "admin/api/targets.h"

// Translates MinIO's notification settings, from variables or from `mc admin config set`.
// Errors quote no value. See docs/reference/minio.md.
namespace predastore::admin {

// By MinIO's keys, in lower case. An empty credential removes the stored one.
using MinioValues = std::map<std::string, std::string, std::less<>>;

// The lists of keys are separated by spaces.
struct MinioTargetType {
  std::string_view name;
  std::string_view required;
  std::string_view optional;
  std::string_view switches;
  std::string_view files;  // the caller replaces each path with the file's text
  std::string_view ignored;
  Result<api::TargetSettings> (*translate)(const MinioValues&);

  std::vector<std::string> keys() const;  // all but "enable"
};
std::span<const MinioTargetType> minio_target_types();

// No value unless MinIO accepts the text for a switch. An empty text is off.
std::optional<bool> parse_minio_switch(std::string_view text);

Result<api::TargetSettings> translate_minio_target(const MinioTargetType& type,
                                                   const MinioValues& values);

// The name under which MinIO's target is stored. `type_of` is empty for a name that is free.
std::string stored_target_name(const std::string& name, std::string_view type,
                               const std::function<std::string_view(const std::string&)>& type_of);

}  // namespace predastore::admin
