#include "model/storage_class.h"

#include <algorithm>

namespace predastore {

bool is_storage_class(std::string_view name) {
  return std::ranges::find(kStorageClassNames, name) != kStorageClassNames.end();
}

std::string storage_class_of(const std::map<std::string, std::string>& headers) {
  const auto at = headers.find(kStorageClassHeader);
  return at == headers.end() ? std::string(kStandardClass) : at->second;
}

}  // namespace predastore
