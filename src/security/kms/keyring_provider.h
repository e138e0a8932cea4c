#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "env/environment.h"
#include "env/periodic_task.h"
#include "kms/key_catalog.h"
#include "kms/key_provider.h"
#include "kms/local_keyring.h"
#include "meta/meta_service.h"
#include "rpc/rpc.h"

namespace predastore::kms {

// The AES key with which a master key of a keyring wraps the keys of `context`.
crypto::Secret wrapping_key_for(const crypto::Secret& master_key, const std::string& context);

// Which keys a KeyringProvider holds.
struct KeyringKind {
  const char* task_name = "keyring";
  const char* noun = "master key";
  rpc::MessageType fetch = rpc::MessageType::fetch_keys;
  rpc::MessageType store = rpc::MessageType::store_keys;
  // The keys that every node needs. Empty: those of the KeyCatalog.
  std::function<Task<Result<std::vector<std::string>>>(Instant deadline)> fetch_ids{};
  bool reads_back = false;  // a new key counts as stored only after that
};

// Master keys in the keyring files of all nodes. A new key is sent to every node before the
// metadata names it. As a task, this fetches the keys that the node lacks from other nodes, erases
// retired keys, and rewrites lost files. Used on the home loop.
class KeyringProvider final : public KeyProvider, public PeriodicTask {
 public:
  // `meta` and `client` outlive this.
  KeyringProvider(Environment env, KeyringOptions options, meta::MetaService& meta,
                  rpc::Client& client, KeyringKind kind = {});

  std::string_view name() const override { return kKeyringProvider; }
  Task<Result<std::string>> create_version(MasterKey key, std::string external_name,
                                           Instant deadline) override;
  Task<Result<std::string>> wrap(KeyVersion version, crypto::Secret bucket_key, std::string context,
                                 Instant deadline) override;
  Task<Result<crypto::Secret>> unwrap(KeyVersion version, std::string wrapped, std::string context,
                                      Instant deadline) override;

  // Unavailable if neither this node nor another one that is up has the key.
  Task<Result<crypto::Secret>> find_key(std::string id, Instant deadline);
  // Runs the task and waits for it.
  Task<void> synchronize(Instant deadline);
  // Stores the keys on all nodes that are up. Unavailable unless a majority of the voters did.
  Task<Result<void>> distribute(Keyring keys, Instant deadline);
  // These two are Unavailable unless every member succeeds. The fetch also fails if a member
  // cannot use one of its files, which may hold further keys.
  Task<Result<void>> distribute_to_all(Keyring keys, Instant deadline);
  Task<Result<void>> fetch_from_all(Instant deadline);
  // Stores all keys of this node on another one.
  Task<Result<void>> copy_to(NodeId node, Instant deadline);
  // Asks all nodes that are up to run the task now.
  Task<void> notify_nodes(Instant deadline);

  void add(const KeyringEntry& entry);  // the next run stores it

  // Runs when keys or a notification arrive. A key counts as stored only if this succeeds.
  std::function<Task<Result<void>>(Instant deadline)> before_store;

  const LocalKeyring& local() const { return local_; }
  Task<void> answer(rpc::Call call);  // fetch_keys and store_keys

 private:
  using StoreResults = std::map<NodeId, Result<void>>;

  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override;
  Task<Result<void>> reconcile(Instant deadline);
  Task<void> fetch_missing(std::set<std::string> needed, Instant deadline);
  Task<Result<void>> fetch_from(NodeId node, std::string_view request, Instant deadline);
  Task<Result<void>> load_every_file(Instant deadline);
  Task<void> try_fetch_from(NodeId node, Instant deadline);
  Result<KeyringEntry> choose_entry(const MasterKey& key) const;
  Task<void> store_on_all(std::vector<NodeRecord> nodes, Keyring keys, StoreResults* results,
                          Instant deadline);
  Task<void> store_on(NodeId node, Keyring keys, StoreResults* results, Instant deadline);
  Task<Result<void>> store_here(Keyring keys, Instant deadline);
  Task<Result<crypto::Secret>> respond(rpc::Call* call);

  Environment env_;
  KeyringKind kind_;
  NodeId self_;
  meta::MetaService& meta_;
  rpc::Client& client_;
  KeyCatalog catalog_;
  LocalKeyring local_;
  std::set<std::string> missing_;  // ids that the last run did not find on any node
  Duration retry_after_{};         // zero: the last run left nothing to do
  std::uint64_t requested_runs_ = 0;
  std::uint64_t completed_runs_ = 0;
};

// The nodes that have not departed.
Task<Result<std::vector<NodeRecord>>> fetch_members(meta::MetaService* meta, Instant deadline);

}  // namespace predastore::kms
