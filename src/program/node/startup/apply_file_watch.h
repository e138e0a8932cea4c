#pragma once

#include <string>

#include "config/config.h"
#include "env/environment.h"
#include "env/periodic_task.h"

namespace predastore::node {

class Node;

// Applies the manifest to the first account, and logs the differences. Errors as of
// admin::apply_manifest().
Task<Result<void>> apply_declared(Environment env, Node* node, ApplyFile::Content declared);

// Applies the node's apply file when it, or a file that it names, has changed. It compares the
// content, because Kubernetes replaces a symbolic link. An unchanged file is not applied again, so
// nodes with different files do not undo each other's changes repeatedly.
class ApplyFileWatch : public PeriodicTask {
 public:
  ApplyFileWatch(Environment env, Node& node);

 private:
  Task<Result<void>> run_once() override;
  Task<ApplyFile::Content> load();  // null if the file is invalid
  Task<void> apply(ApplyFile::Content content);

  Environment env_;
  Node& node_;
  ApplyFile& file_;
  std::string attempted_;  // the JSON of the last manifest
  Instant retry_at_;       // after an error
};

}  // namespace predastore::node
