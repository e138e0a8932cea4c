#pragma once

#include <fmt/format.h>

#include <string>
#include <vector>

#include "admin/api/imports.h"
#include "cli/cluster/admin_call.h"
#include "cli/counted.h"
#include "env/clock.h"

// What the import commands print. Results go to standard output, and progress to standard error.
namespace predastore::cli {

inline constexpr const char* kUnlistedKeysNote =
    "MinIO does not list a key below another object, such as a/b when a exists. Such keys are "
    "imported only with `import start --keys FILE`; the guide \"Migrating from MinIO\" shows how "
    "to "
    "find them.";

// "bucket photos", or "3 buckets"
std::string buckets_text(const std::vector<std::string>& buckets);

// "2 versions (1.5 MiB)"
std::string versions_text(std::uint64_t versions, std::uint64_t bytes);
// A line about the deletes at the source. Empty if there were none.
std::string deletes_line(const api::BucketImport& import);
// Empty unless a leader of an older release has held removals.
std::string held_removals_text(const api::BucketImport& import);
std::string import_limits_text(const api::ImportList& list);
std::string import_list_text(const api::ImportList& list);
// One line about all imports in the list.
std::string import_progress_text(const api::ImportList& list);
std::string difference_line(const api::ImportDifference& difference);

template <class Body>
void print_as_json(const Body& body) {
  const std::string json = printable_json(encode_json(body)) + "\n";
  std::fputs(json.c_str(), stdout);
}

template <class Body>
void print_result(bool is_json, const Body& body, const std::string& text) {
  if (is_json) return print_as_json(body);
  fmt::print("{}", text);
}

// Prints differences as they arrive, so that any number of them needs no memory. In JSON they are
// the first member of one object.
class DifferencePrinter {
 public:
  DifferencePrinter(bool is_json, const char* member) : is_json_(is_json), member_(member) {}

  void add(const api::ImportDifference& difference);
  void add(const std::string& line, const std::string& json);  // of any other entry
  // `others` is a JSON object with the remaining members. It is ignored for a table.
  void close(const std::string& others);
  std::uint64_t count() const { return count_; }

 private:
  bool is_json_;
  const char* member_;
  std::uint64_t count_ = 0;
};

// On a terminal, one line that is rewritten. Otherwise a new line from time to time.
class ProgressLine {
 public:
  ProgressLine();
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;
  ~ProgressLine() { clear(); }

  void show(const std::string& text, Instant now);
  // Call it before printing anything else.
  void clear();

 private:
  bool is_terminal_;
  bool is_visible_ = false;
  std::optional<Instant> next_at_;
};

}  // namespace predastore::cli
