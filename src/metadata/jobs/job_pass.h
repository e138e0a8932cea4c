#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/job.h"

namespace predastore::jobs {

// Why an item of a job was not completed.
enum class Setback : std::uint8_t {
  cancelled,  // the worker is stopping
  overtaken,  // deleted or changed meanwhile: the next pass sees what it is now
  waiting,    // for a node, or for space
  damaged,    // a retry does not help
  failed,
};
Setback setback_of(const Error& error);

// What one pass over all items of a job did.
struct JobPass {
  std::uint64_t changed = 0;
  std::uint64_t failed = 0;
  std::uint64_t overtaken = 0;
  std::uint64_t waiting = 0;
  std::uint64_t damaged = 0;
  std::vector<std::string> damaged_names{};  // the first few

  // Counts an item that was not completed, and tells the operator about it in `progress`.
  void note(JobProgress& progress, const std::string& name, const Error& error);
  void note(JobProgress& progress, const std::string& name, const Error& error, Setback setback);
  // Moves the cursor. The outcome of every item before it must have been counted.
  void advance(JobProgress& progress, std::string cursor) const;
  // The error of a job that gives up. `failure` starts with a regular plural: "7 FAILURE; ...".
  Error summary(const JobProgress& progress, const char* failure) const;
};

// Call it when a pass starts or resumes, and move the cursor only with JobPass::advance(). A
// resumed pass then counts as complete if it was clean so far, and `conditions` have not changed.
void begin_pass(JobProgress& progress, std::string conditions = "any");

// The detail of a job that waits, and whether `progress` has such a detail.
std::string waiting_text(std::string_view reason);
bool is_waiting(const JobProgress& progress);

}  // namespace predastore::jobs
