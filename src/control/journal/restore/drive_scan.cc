#include "journal/restore/drive_scan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "crypto/key_wrap.h"
#include "journal/restore/restore_plan.h"
#include "kms/keyring_provider.h"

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
  const std::vector<std::string> silent = silent_nodes(responses, options);
  if (silent.empty()) return {};
  return make_error(
      ErrorCode::Unavailable,
      fmt::format(
          "failed to reach {}. Any node may hold the newest changes. Start the other nodes, which "
          "serve their drives even without metadata. If they are running, check that no firewall "
          "blocks UDP on the cluster port. For each node that is permanently lost, pass "
          "--without-node NAME. If you have already restored on another node, just start all nodes",
          fmt::join(silent, ", ")));
}

// After the listing, so that a running replica cannot appear to be behind the journal.
Task<Result<void>> fetch_replicas(Clock* clock, FragmentClient* client, std::vector<NodeId> nodes,
                                  const ScanOptions* options, DriveScan* scan) {
  const Request request{.journal_end = end_of(scan->catalog)};
  const Responses responses = co_await client->survey(nodes, clock->now() + kScanTimeout, request);
  for (const auto& [node, response] : responses) {
    if (!response) continue;
    scan->peers.push_back({response->metadata.value_or(MetadataReport{}), options->nodes.at(node),
                           response->has_metadata});
  }
  std::ranges::sort(scan->peers, {}, &NodeMetadata::name);
  co_return check_nodes(responses, *options);
}

}  // namespace

JournalEnd end_of(const Catalog& catalog) {
  JournalEnd end;
  for (const auto& [name, piece] : catalog.pieces()) {
    const bool has_link = name.kind == PieceKind::segment ||
                          (name.kind == PieceKind::checkpoint_end && name.link != 0);
    if (has_link) end = {name.history.value(), name.last, name.link};
  }
  const Result<RestorePlan> plan = plan_restore(catalog, {});
  if (plan && plan->chain.end().history.value() == end.history && plan->last_index < end.index)
    end.restorable_index = plan->last_index;
  return end;
}

Task<Result<DriveScan>> scan_drives(Clock* clock, FragmentClient* client, ScanOptions options) {
  std::vector<NodeId> nodes;
  for (const auto& [node, name] : options.nodes) nodes.push_back(node);
  const Instant retry_until = clock->now() + (options.waits_for_nodes ? kStartupAllowance : 0s);
  const Duration timeout = options.waits_for_nodes ? kStartupAllowance / 2 : 2s;
  Responses responses;
  for (;;) {
    responses = co_await client->survey(nodes, clock->now() + timeout);
    if (silent_nodes(responses, options).empty() || clock->now() >= retry_until) break;
    co_await sleep_for(*clock, 1s);
  }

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
  std::erase_if(nodes, [&](NodeId node) { return node == client->self() || !responses.at(node); });
  const Result<void> fetched = co_await fetch_replicas(clock, client, nodes, &options, &scan);
  const Result<void> reached = fetched ? check_nodes(responses, options) : fetched;
  if (!reached) scan.unreached = reached.error();
  co_return scan;
}

Result<crypto::Secret> unwrap_journal_key(const kms::Keyring& keys, const WrappedJournalKey& key) {
  const kms::KeyringEntry* const master = keys.find(key.reference);
  if (master == nullptr) return make_error(ErrorCode::NotFound, "no reachable node has this key");
  return crypto::unwrap_key(kms::wrapping_key_for(master->key, kWrappingContext), key.wrapped);
}

Task<Result<crypto::Secret>> fetch_journal_key(Clock* clock, FragmentClient* client,
                                               ScanOptions options, kms::Keyring keys,
                                               WrappedJournalKey key) {
  Result<crypto::Secret> local = unwrap_journal_key(keys, key);
  if (local) co_return local;
  std::vector<NodeId> nodes;
  for (const auto& [node, name] : options.nodes) {
    if (node != client->self()) nodes.push_back(node);
  }
  const Request request{.master_key_id = key.reference,
                        .wrapped_key = to_base64(as_bytes(key.wrapped))};
  const Responses responses =
      co_await client->survey(nodes, clock->now() + kStartupAllowance, request);
  for (const auto& [node, response] : responses) {
    if (!response) continue;
    std::string bytes = from_base64(response->unwrapped_key.value_or("")).value_or("");
    if (!bytes.empty()) co_return crypto::Secret{std::move(bytes)};
  }
  co_return local;
}

}  // namespace predastore::journal
