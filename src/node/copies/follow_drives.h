#pragma once

#include <memory>

#include "env/environment.h"
#include "raft/copies/copies.h"

namespace predastore::node {

class Node;

// Makes the copies follow the node's drives and erasure coding scheme until Copies::close().
Task<void> follow_drives(Environment env, Node* node, std::shared_ptr<raft::Copies> copies);

}  // namespace predastore::node
