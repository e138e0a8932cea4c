#include "journal/restore/drive_scan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace predastore::journal {
namespace {

using Responses = std::map<NodeId, Result<Response>>;

constexpr Duration kStartupAllowance = 10s;  // the operator has just started the other nodes
constexpr Duration kScanTimeout = 1min;

std::vector<std::string> silent_nodes(const Responses& responses, const ScanOptions& options) {
  std::vector<std::string> names;
  for (const auto& [node, response] : responses) {
    if (response || options.optional_nodes.contains(node)) continue;
    const auto address = options.addresses.find(node);
    const std::string at = address == options.addresses.end() ? "" : " at " + address->second;
    names.push_back(fmt::format("{}{} ({})", options.nodes.at(node), at, response.error().detail));
  }
  std::ranges::sort(names);
  return names;
}

Result<void> check_nodes(const Responses& responses, const ScanOptions& options) {
  for (const auto& [node, response] : responses) {
    if (response && response->has_metadata && !options.is_dry_run)
      return make_error(ErrorCode::Conflict,
                        fmt::format("node {} has a metadata replica, or has not been restarted "
                                    "since it used one. If the other "
                                    "nodes work, just start this one: it fetches the metadata. If "
                                    "only the quorum is lost, use "
                                    "`predastore meta recover`. If no replica is intact, stop all "
                                    "nodes, move their `meta` "
                                    "directories aside, and start all except this one",
                                    options.nodes.at(node)));
  }
  const std::vector<std::string> silent = silent_nodes(responses, options);
  if (silent.empty()) return {};
  return make_error(
      ErrorCode::Unavailable,
      fmt::format(
          "failed to reach {}. Any node may hold the newest part of the journal. Start the other "
          "nodes, which then wait for the restore. For each node that is permanently lost, pass "
          "--without-node NAME. If you have already restored on another node, just start all nodes",
          fmt::join(silent, ", ")));
}

}  // namespace

Task<Result<DriveScan>> scan_drives(Clock* clock, FragmentClient* client, ScanOptions options) {
  std::vector<NodeId> nodes;
  for (const auto& [node, name] : options.nodes) nodes.push_back(node);
  const Instant retry_until = clock->now() + kStartupAllowance;
  Responses responses;
  for (;;) {
    responses = co_await client->survey(nodes, clock->now() + kStartupAllowance / 2);
    if (silent_nodes(responses, options).empty() || clock->now() >= retry_until) break;
    co_await sleep_for(*clock, 1s);
  }
  PREDA_CO_CHECK(check_nodes(responses, options));

  DriveScan scan;
  std::vector<DriveAddress> drives;
  for (const auto& [node, response] : responses) {
    const std::string& name = options.nodes.at(node);
    if (!response) {
      scan.warnings.push_back(fmt::format("node {} did not respond", name));
      continue;
    }
    for (const std::string& place : response->failed_drives)
      scan.warnings.push_back(
          fmt::format("drive {} of node {} has failed or is not mounted", place, name));
    for (const DriveReport& drive : response->drives) {
      drives.push_back({node, drive.id});
      scan.drives[drives.back()] = fmt::format("drive {} of node {}", drive.place, name);
    }
  }
  Listing listing = co_await client->list(drives, kScanTimeout);
  for (const auto& [drive, error] : listing.failures) {
    const std::string text =
        fmt::format("failed to list {}: {}", scan.drives.at(drive), error.detail);
    if (error.code != ErrorCode::Io) co_return make_error(error.code, text);
    scan.warnings.push_back(text);
  }
  scan.catalog = std::move(listing.catalog);
  co_return scan;
}

}  // namespace predastore::journal
