#pragma once

#include <memory>
#include <string>

namespace predastore::admin {

namespace api {
struct Manifest;
}

// What one node declares, in its apply file and in PREDASTORE_BUCKETS.
struct NodeFile {
  std::string node{};
  std::string path{};  // empty without a file
  std::shared_ptr<const api::Manifest> manifest{};
  // Only the variable's buckets, which a start creates whenever they are missing. May be null.
  std::shared_ptr<const api::Manifest> of_variable{};
  bool is_empty = false;  // the file declares nothing, or there is none
};

}  // namespace predastore::admin
