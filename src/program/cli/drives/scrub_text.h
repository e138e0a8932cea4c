#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "admin/api/scrub.h"
#include "cli/cluster/answer_fields.h"

// Table cells that `drive ls` and `scrub status` share.
namespace predastore::cli {

inline std::string last_scrub_text(const admin::api::Scrub& scrub) {
  if (!scrub.last_pass) return "never";
  return duration_text(static_cast<double>(scrub.last_pass->age_seconds)) + " ago";
}

inline std::string scrub_note(const admin::api::Scrub& scrub) {
  std::vector<std::string> notes;
  if (scrub.suspect) notes.emplace_back("suspect until its scrub ends");
  if (scrub.overdue) notes.emplace_back("scrub overdue");
  if (scrub.problem) notes.push_back(*scrub.problem);
  return fmt::to_string(fmt::join(notes, "; "));
}

}  // namespace predastore::cli
