#pragma once

#include <string>
#include <vector>

#include "lifecycle/evaluate.h"
#include "meta/meta_service.h"

namespace predastore::lifecycle {

// Evaluates one key of a page, and fetches the versions that did not fit into the page.
class KeyWalk {
 public:
  // All references outlive this.
  KeyWalk(meta::ObjectService& objects, const Configuration& configuration,
          const std::string& bucket, const meta::LifecycleKey& key, Situation situation)
      : objects_(objects),
        bucket_(bucket),
        key_(key),
        now_ms_(situation.now_ms),
        evaluator_(configuration, key.key, situation) {}

  bool is_done() const { return is_started_ && marker_.empty(); }
  // The due actions for the next meta::kLifecyclePageVersions versions.
  Task<Result<std::vector<Action>>> next(Instant deadline);

  const std::vector<meta::VersionFacts>& newer() const { return evaluator_.newer(); }
  std::optional<std::int64_t> next_due_ms() const;
  const Matches& matches() const { return evaluator_.matches(); }

 private:
  meta::ObjectService& objects_;
  const std::string& bucket_;
  const meta::LifecycleKey& key_;
  const std::int64_t now_ms_;
  KeyEvaluator evaluator_;
  bool is_started_ = false;
  std::string marker_;
  std::size_t aborted_count_ = 0;
};

}  // namespace predastore::lifecycle
