#include "access/policy/context.h"

#include <utility>

#include "digest/crc.h"

namespace predastore::access::policy {

std::string fold_case(std::string_view text) {
  std::string folded{text};
  for (char& c : folded) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return folded;
}

std::uint32_t key_digest(std::string_view key) { return digest::crc32(as_bytes(key)); }

void MapContext::add(std::string_view key, std::string value) {
  values_[fold_case(key)].push_back(std::move(value));
}

Context::Values MapContext::find(std::string_view key) const {
  if (const auto found = values_.find(key); found != values_.end()) return found->second;
  return fallback_ != nullptr ? fallback_->find(key) : Values{};
}

}  // namespace predastore::access::policy
