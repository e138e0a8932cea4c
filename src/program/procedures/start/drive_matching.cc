#include "procedures/start/drive_matching.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace predastore::procedures {
namespace {

using MatchRule = bool (*)(const ExpectedDirectory&, const FoundDirectory&);

bool has_same_identity(const ExpectedDirectory& expected, const FoundDirectory& found) {
  return expected.is_home ? found.is_home : expected.id != DriveId{} && expected.id == found.id;
}
bool has_same_path(const ExpectedDirectory& expected, const FoundDirectory& found) {
  return expected.path == found.path;
}
bool is_unlisted_drive_in_place(const ExpectedDirectory& expected, const FoundDirectory& found) {
  return has_same_path(expected, found) && found.id != DriveId{};
}
bool is_unlisted_drive(const ExpectedDirectory&, const FoundDirectory& found) {
  return found.id != DriveId{};
}
bool is_replacement_in_place(const ExpectedDirectory& expected, const FoundDirectory& found) {
  return has_same_path(expected, found) && found.is_named;
}
bool is_replacement(const ExpectedDirectory&, const FoundDirectory& found) {
  return found.is_named && found.exists;
}
bool is_vacated(const ExpectedDirectory&, const FoundDirectory&) { return true; }

// From the strongest evidence to the weakest.
constexpr std::array<MatchRule, 7> kMatchRules = {has_same_identity, is_unlisted_drive_in_place,
                                                  is_unlisted_drive, is_replacement_in_place,
                                                  is_replacement,    has_same_path,
                                                  is_vacated};

}  // namespace

Result<DirectoryMatch> match_directories(const std::vector<ExpectedDirectory>& expected,
                                         std::vector<FoundDirectory> found) {
  DirectoryMatch match;
  match.paths.resize(expected.size());
  std::string omitted;
  for (const MatchRule rule : kMatchRules) {
    for (std::size_t i = 0; i < expected.size(); ++i) {
      if (!match.paths[i].empty()) continue;
      const auto chosen = std::ranges::find_if(found, [&](const FoundDirectory& one) {
        const bool has_other_role =
            expected[i].is_home ? !one.is_home && one.id != DriveId{} : one.is_home;
        return !has_other_role && rule(expected[i], one);
      });
      if (chosen == found.end()) continue;
      match.paths[i] = chosen->path;
      if (!chosen->is_named) omitted = chosen->path;
      found.erase(chosen);
    }
  }
  for (std::size_t i = 0; i < expected.size(); ++i) {
    if (match.paths[i].empty())
      return make_error(ErrorCode::Conflict,
                        fmt::format("cannot find the disk that was at {}. Specify its directory, "
                                    "or an empty directory to replace it",
                                    expected[i].path));
  }
  for (const FoundDirectory& one : found) {
    if (!one.is_named) continue;
    if (!one.exists && !omitted.empty())
      return make_error(
          ErrorCode::Conflict,
          fmt::format("{} does not exist, and the node's directory {} was not specified. Check the "
                      "spelling; to add a drive, create its directory first",
                      one.path, omitted));
    match.added.push_back(one.path);
  }
  return match;
}

}  // namespace predastore::procedures
