#include "cluster/health/problem.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/algorithm/string/erase.hpp>
#include <utility>

namespace predastore::cluster {

constexpr Advice kUnknownAdvice{
    "check_unknown",
    "A problem may be hidden. Correct the other problems first. If this one remains, check the "
    "load and the logs of the nodes."};
constexpr Advice kUnverifiedAdvice{"redundancy_unverified",
                                   "Wait for the check to finish before you stop a node.",
                                   "status --wait 10m"};

void Health::add(const Advice& advice, bool is_warning, std::string text, Subject subject) {
  Severity severity = advice.is_critical ? Severity::critical : Severity::error;
  if (&advice == &kUnknownAdvice) severity = Severity::unknown;
  // Nodes report errors as text. This code would read like the cluster's state.
  boost::algorithm::erase_all(text, " Unavailable:");
  problems.push_back(
      {&advice, is_warning ? Severity::warning : severity, std::move(subject), std::move(text)});
}

void Health::add_error(const Advice& advice, std::string text, Subject subject) {
  add(advice, false, std::move(text), std::move(subject));
}

void Health::add_warning(const Advice& advice, std::string text, Subject subject) {
  add(advice, true, std::move(text), std::move(subject));
}

void Health::add_unknown(std::string_view check, std::string_view failure, Subject subject) {
  add_error(kUnknownAdvice, fmt::format("failed to check {}: {}", check, failure),
            std::move(subject));
}

void Health::append(const Health& other) {
  problems.insert(problems.end(), other.problems.begin(), other.problems.end());
  needs.insert(needs.end(), other.needs.begin(), other.needs.end());
}

bool Health::has_error() const { return !std::ranges::all_of(problems, &Problem::is_warning); }

std::string duration_text(Duration duration) {
  if (duration < 2min) return fmt::format("{} s", duration / 1s);
  if (duration < 2h) return fmt::format("{} min", duration / 1min);
  return duration < 48h ? fmt::format("{} h", duration / 1h)
                        : fmt::format("{} days", duration / 24h);
}

std::string failure_text(const Error& error) {
  if (error.code == ErrorCode::TimedOut) return "the request timed out";
  return error.detail.empty() ? error.to_string() : error.detail;
}

}  // namespace predastore::cluster
