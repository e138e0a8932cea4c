#pragma once

#include "meta/queries.pb.h"
#include "meta/state/transaction.h"

// The exact marks of drives: docs/internals/drive_marks.md.
namespace predastore::meta {

// Raises the mark for a shard that a layout is about to reference. False: its drive has lost it.
bool accept_receipt(Transaction& txn, NodeId node, const ShardReceipt& receipt);
// Makes every node check all of its shards.
void forget_run_marks(Transaction& txn);
void read_run_marks(StateView& view, NodeId node, pb::DriveMarks& out);

}  // namespace predastore::meta
