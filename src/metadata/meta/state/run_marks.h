#pragma once

#include "meta/queries.pb.h"
#include "meta/state/transaction.h"

// The exact marks of drives: docs/internals/drive_marks.md.
namespace predastore::meta {

// Raises the mark for a shard that `layout` is about to reference, and logs it for its node.
// False: its drive has lost it.
bool accept_shard(Transaction& txn, const ChunkLayout& layout, std::size_t role,
                  const ShardReceipt& receipt);
// Makes every node check all of its shards.
void forget_run_marks(Transaction& txn);
void read_run_marks(StateView& view, NodeId node, pb::DriveMarks& out);
// A batch of the node's log of new shards. Empty unless the entry after `skipped` is unconfirmed.
std::string read_new_shards(StateView& view, NodeId node, std::uint64_t skipped);

}  // namespace predastore::meta
