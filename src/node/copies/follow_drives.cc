#include "node/copies/follow_drives.h"

#include "meta/state/state_machine.h"
#include "node/copies/copy_plan.h"
#include "node/node.h"

namespace predastore::node {

Task<void> follow_drives(Environment env, Node* node, std::shared_ptr<raft::Copies> copies) {
  const auto space = co_await env.files.space(node->config().data_dir);
  const std::uint64_t file_system = space ? space->file_system : 0;
  copies->follow([node, file_system] {
    CopyFacts facts;
    facts.configured = node->config().metadata.copies;
    facts.rs = node->rs();
    facts.level = node->state().feature_level();
    facts.is_voter = node->replica().status().is_voter;
    facts.data_dir = node->config().data_dir;
    facts.file_system = file_system;
    facts.drives = node->drives().drives();
    return plan_copies(facts);
  });
}

}  // namespace predastore::node
