#include "meta/state/entry_summary.h"

#include <algorithm>

#include "meta/command_table.h"

namespace predastore::meta {
namespace {

bool is_client_proposal(const pb::Proposal& proposal) {
  return command_info(proposal.command()).origin == CommandInfo::Origin::client;
}

}  // namespace

raft::CommandSummary summarize_entry(const std::string& bytes) {
  pb::Entry entry;
  if (!entry.ParseFromString(bytes)) return {};
  const auto& proposals = entry.proposals();
  return {std::any_of(proposals.begin(), proposals.end(), is_client_proposal), entry.time_ms()};
}

}  // namespace predastore::meta
