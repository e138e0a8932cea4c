#include "meta/state/entry_summary.h"

#include <algorithm>

#include "meta/commands.pb.h"

namespace predastore::meta {
namespace {

// Aborted uploads are left out, because the node also aborts expired uploads itself.
bool is_client_proposal(const pb::Proposal& proposal) {
  const pb::Command& command = proposal.command();
  return command.has_create_bucket() || command.has_delete_bucket() || command.has_put_object() ||
         command.has_delete_objects() || command.has_create_upload() || command.has_put_part() ||
         command.has_complete_upload() || command.has_set_tagging() ||
         command.has_rename_object() || command.has_set_bucket_options() ||
         command.has_set_bucket_document();
}

}  // namespace

raft::CommandSummary summarize_entry(const std::string& bytes) {
  pb::Entry entry;
  if (!entry.ParseFromString(bytes)) return {};
  const auto& proposals = entry.proposals();
  return {std::any_of(proposals.begin(), proposals.end(), is_client_proposal), entry.time_ms()};
}

}  // namespace predastore::meta
