#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "journal/format/envelope.h"
#include "journal/storage/fragment_client.h"
#include "kms/keyring_file.h"

namespace predastore::journal {

struct ScanOptions {
  std::map<NodeId, std::string> nodes{};      // names, including this node's
  std::map<NodeId, std::string> addresses{};  // for messages
  std::set<NodeId> optional_nodes{};          // lost, or with their drives attached to this node
  bool waits_for_nodes = true;                // that are starting
};

struct NodeMetadata : MetadataReport {
  std::string name{};
  bool has_metadata = false;  // see Response
};

struct DriveScan {
  Catalog catalog;
  std::map<DriveAddress, std::string> drives;  // their names
  std::vector<std::string> warnings;           // about drives that were not searched
  std::vector<NodeMetadata> peers;             // the other nodes that responded
  // A node that is not optional did not respond. It may have the newest changes.
  std::optional<Error> unreached;
};

JournalEnd end_of(const Catalog& catalog);

// Lists the journal files and the replicas of all nodes.
Task<Result<DriveScan>> scan_drives(Clock* clock, FragmentClient* client, ScanOptions options);

// NotFound without the master key. The second function then tries the other nodes.
Result<crypto::Secret> unwrap_journal_key(const kms::Keyring& keys, const WrappedJournalKey& key);
Task<Result<crypto::Secret>> fetch_journal_key(Clock* clock, FragmentClient* client,
                                               ScanOptions options, kms::Keyring keys,
                                               WrappedJournalKey key);

}  // namespace predastore::journal
