#pragma once

#include "admin/access/apply.h"
#include "admin/apply_file/node_file.h"

// A node applies the edits of its apply file, and otherwise leaves the cluster as it is. All
// functions act on the first account. See docs/internals/formats/apply_history.md.
namespace predastore::admin {

// Such a file is what Helm writes for an empty `apply`, so nothing but targets has left it.
bool declares_only_targets(const api::Manifest& manifest);
// The file's manifest with the buckets of PREDASTORE_BUCKETS, which it may already include.
api::Manifest declarations_of(const NodeFile& file);

// Applies what has changed since the node's previous file. An unchanged file writes nothing. It can
// be repeated after an error, and run on several nodes at once. Errors as of apply_manifest().
Task<Result<api::AppliedChanges>> apply_edits(ApplyTarget target, NodeFile file);
// What apply_edits() would do.
Task<Result<api::AppliedChanges>> preview_edits(ApplyTarget target, NodeFile file);

// Records that the node's previous file declared nothing, so that all of its first one is an edit.
// Otherwise the node cannot tell its first file from one that an earlier release has applied.
Task<Result<void>> record_no_earlier_file(ApplyTarget target, std::string node);

// Notes what has happened since the last edit, and changes no declared setting. Returns whether the
// file is the latest that any node has applied.
Task<Result<bool>> refresh_history(ApplyTarget target, NodeFile file);

// For add_missing_identities(): the keys of the manifest, and the other identities that this
// cluster has skipped as a standby and never had.
Task<Result<api::Manifest>> fetch_deferred_identities(meta::MetaService* meta,
                                                      api::Manifest declared, Instant deadline);

}  // namespace predastore::admin
