#include "admin/checks/mutes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

namespace predastore::admin {
namespace {

constexpr std::chrono::days kMuteDurationMax{365};
constexpr std::size_t kMutesBytesMax = 60'000;

bool has_expired(const api::Mute& mute, WallTime now) {
  return mute.until_ms <= now.time_since_epoch().count();
}

bool selects(const auto& request, const auto& item) {
  return item.code == request.code && request.resource.value_or(item.resource) == item.resource;
}

bool covers(const api::Mute& mute, const api::Problem& problem) {
  return mute.code == problem.code && mute.resource == problem.resource &&
         (mute.severity == problem.severity || problem.severity == "warning");
}

Error no_match(std::string_view what, const auto& items) {
  std::set<std::string> names;
  for (const auto& item : items) names.insert(item.code + " " + item.resource);
  if (names.empty()) return make_error(ErrorCode::NotFound, fmt::format("there is no {}", what));
  return make_error(ErrorCode::NotFound,
                    fmt::format("no {} has this code and resource. Choose from: {}", what,
                                fmt::join(names, ", ")));
}

}  // namespace

Result<void> Mutes::add(const api::MuteRequest& request, const api::Status& status, WallTime now) {
  if (request.seconds <= 0 || request.seconds > kMuteDurationMax / 1s)
    return make_error(ErrorCode::InvalidArgument, "a mute lasts from 1 second to 365 days");
  std::vector<api::Problem> problems = status.problems;
  problems.insert(problems.end(), status.muted.begin(), status.muted.end());
  // Planned work is announced while the node is still up.
  for (const api::NodeStatus& node : status.nodes) {
    if (request.code != "node_down" || request.resource != node.name) continue;
    api::Problem& planned = problems.emplace_back();
    planned.code = request.code;
    planned.severity = "error";
    planned.resource = node.name;
  }
  if (std::ranges::none_of(problems, [&](const auto& each) { return selects(request, each); }))
    return no_match("current problem", problems);

  std::erase_if(entries, [&](const api::Mute& mute) {
    return has_expired(mute, now) || selects(request, mute);
  });
  const WallTime until = now + std::chrono::seconds{request.seconds};
  for (const api::Problem& problem : problems) {
    if (!selects(request, problem)) continue;
    if (problem.severity == "critical")
      return make_error(ErrorCode::Conflict,
                        problem.code + " cannot be muted, because it makes requests fail");
    if (std::ranges::none_of(entries, [&](const auto& mute) { return covers(mute, problem); }))
      entries.push_back(
          {problem.code, problem.resource, problem.severity, until.time_since_epoch().count()});
  }
  if (encode().size() > kMutesBytesMax)
    return make_error(ErrorCode::Conflict,
                      "too many problems would be muted. Name a resource, or remove other mutes");
  return {};
}

Result<void> Mutes::remove(const api::UnmuteRequest& request, WallTime now) {
  std::erase_if(entries, [now](const api::Mute& mute) { return has_expired(mute, now); });
  if (std::erase_if(entries, [&](const api::Mute& mute) { return selects(request, mute); }) == 0)
    return no_match("mute", entries);
  return {};
}

void Mutes::apply(cluster::Verdict& verdict, api::Status& status, WallTime now) const {
  bool is_cause_muted = false;
  for (api::Problem& problem : std::exchange(status.problems, {})) {
    const auto mute = std::ranges::find_if(entries, [&](const api::Mute& each) {
      return covers(each, problem) && !has_expired(each, now);
    });
    // The first remaining consequence takes the place of a muted cause.
    if (is_cause_muted) problem.consequence.reset();
    is_cause_muted = mute != entries.end() && !problem.consequence;
    if (mute == entries.end()) {
      // An operator mutes this warning after deleting the affected objects.
      if (problem.code == "key_written_off") status.readable = false;
      status.problems.push_back(std::move(problem));
      continue;
    }
    problem.consequence.reset();
    std::erase(problem.severity == "warning" ? status.warnings : status.reasons, problem.text);
    problem.muted_until_ms = mute->until_ms;
    status.muted.push_back(std::move(problem));
  }
  // Operators and scripts stop the next node when the cluster is healthy.
  if (!verdict.is_impaired && status.reasons.empty()) verdict.state = cluster::State::healthy;
  status.state = name_of(verdict.state);
}

std::string Mutes::encode() const { return encode_json(*this); }

std::optional<Mutes> Mutes::decode(std::string_view text) {
  Mutes mutes;
  if (!decode_json(text, mutes)) return std::nullopt;
  return mutes;
}

}  // namespace predastore::admin
