#include "kms/keyring_provider.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "crypto/key_wrap.h"
#include "digest/hash.h"
#include "telemetry/log.h"

namespace predastore::kms {
namespace {

constexpr Duration kKeyringInterval = 10s;
constexpr Duration kKeyringFirstRetry = 100ms;
constexpr Duration kKeyringRetryMax = 3s;
constexpr Duration kKeyringRunTimeout = 10s;
constexpr Duration kKeyPeerTimeout = 2s;  // how long a node that is down delays the others
constexpr std::string_view kFromEveryFile = "all";  // the body of a fetch

BufferChain secret_body(crypto::Secret text) {
  const auto owner = std::make_shared<const crypto::Secret>(std::move(text));
  return BufferChain{Buffer{owner, as_bytes(owner->reveal())}};
}

// `status` never promises to survive the loss of a majority of the voters.
Result<void> check_voter_majority(const std::vector<NodeRecord>& nodes,
                                  const std::map<NodeId, Result<void>>& results, const char* noun) {
  std::size_t voters = 0;
  std::vector<std::string> failures;
  for (const NodeRecord& node : nodes) {
    if (!node.is_voter) continue;
    ++voters;
    const Result<void>& result = results.at(node.node);
    if (!result) failures.push_back(node.name + ": " + result.error().detail);
  }
  const std::size_t stored = voters - failures.size();
  if (stored > voters / 2) return {};
  return make_error(ErrorCode::Unavailable,
                    fmt::format("only {} of {} voters stored the {}, and {} must ({})", stored,
                                voters, noun, voters / 2 + 1, fmt::join(failures, "; ")));
}

}  // namespace

// RFC 3394 has no associated data, so the context selects the wrapping key.
crypto::Secret wrapping_key_for(const crypto::Secret& master_key, const std::string& context) {
  return crypto::Secret{
      digest::hmac_sha256(master_key.reveal(), "predastore bucket key " + context)};
}

Task<Result<std::vector<NodeRecord>>> fetch_members(meta::MetaService* meta, Instant deadline) {
  PREDA_CO_TRY(meta::Topology topology, co_await meta->topology(deadline));
  std::erase_if(topology.nodes, [](const NodeRecord& node) { return node.is_departed; });
  co_return std::move(topology.nodes);
}

KeyringProvider::KeyringProvider(Environment env, KeyringOptions options, meta::MetaService& meta,
                                 rpc::Client& client, KeyringKind kind)
    : PeriodicTask(env.clock, {kind.task_name, kKeyringInterval, true}),
      env_(env),
      kind_(std::move(kind)),
      self_(options.self),
      meta_(meta),
      client_(client),
      catalog_(meta),
      local_(env.clock, std::move(options)) {}

Task<Result<std::string>> KeyringProvider::wrap(KeyVersion version, crypto::Secret bucket_key,
                                                std::string context, Instant deadline) {
  PREDA_CO_TRY(const crypto::Secret key, co_await find_key(version.reference, deadline));
  co_return crypto::wrap_key(wrapping_key_for(key, context), bucket_key);
}

Task<Result<crypto::Secret>> KeyringProvider::unwrap(KeyVersion version, std::string wrapped,
                                                     std::string context, Instant deadline) {
  PREDA_CO_TRY(const crypto::Secret key, co_await find_key(version.reference, deadline));
  co_return crypto::unwrap_key(wrapping_key_for(key, context), wrapped);
}

// A key that is known to be missing fails immediately. The task keeps searching for it.
Task<Result<crypto::Secret>> KeyringProvider::find_key(std::string id, Instant deadline) {
  if (local_.keys().find(id) == nullptr && !missing_.contains(id)) {
    const std::uint64_t run = ++requested_runs_;
    wake();
    deadline = std::min(deadline, env_.clock.now() + kKeyringRunTimeout);
    while (local_.keys().find(id) == nullptr && completed_runs_ < run && !is_stopping() &&
           env_.clock.now() < deadline)
      (void)co_await local_.changed().wait_until(deadline);
  }
  if (const KeyringEntry* entry = local_.keys().find(id)) co_return entry->key;
  co_return make_error(ErrorCode::Unavailable,
                       "no reachable node has it in its keyring. Start a node that has it, or "
                       "restore it with `predastore secret confirm` or `predastore kms import`");
}

void KeyringProvider::add(const KeyringEntry& entry) {
  local_.add(entry);
  wake();
}

Task<void> KeyringProvider::synchronize(Instant deadline) {
  const std::uint64_t run = ++requested_runs_;
  wake();
  while (completed_runs_ < run && !is_stopping() && env_.clock.now() < deadline)
    (void)co_await local_.changed().wait_until(deadline);
}

// Failures are not errors of the task: `status` reports them with the keys of each node.
Task<Result<void>> KeyringProvider::run_once() {
  const std::uint64_t run = requested_runs_;
  const Result<void> done = co_await reconcile(env_.clock.now() + kKeyringRunTimeout);
  if (done && missing_.empty()) {
    retry_after_ = {};
  } else {
    retry_after_ = std::clamp<Duration>(2 * retry_after_, kKeyringFirstRetry, kKeyringRetryMax);
  }
  completed_runs_ = run;
  local_.changed().notify_all();
  co_return Result<void>{};
}

Instant KeyringProvider::next_run(Instant now) {
  return retry_after_ == Duration{} ? PeriodicTask::next_run(now) : now + retry_after_;
}

// Writes only after the metadata was read, so that a stale copy does not spread a retired key.
Task<Result<void>> KeyringProvider::reconcile(Instant deadline) {
  if (!local_.is_loaded()) {
    PREDA_CO_CHECK(co_await local_.load(deadline));
  }
  std::vector<MasterKey> keys;
  std::set<std::string> needed;
  if (kind_.fetch_ids) {
    PREDA_CO_TRY(const auto ids, co_await kind_.fetch_ids(deadline));
    needed.insert(ids.begin(), ids.end());
  } else {
    PREDA_CO_TRY(keys, co_await catalog_.list_keys(deadline));
  }
  std::set<std::string> retired;
  for (const MasterKey& key : keys) {
    for (const KeyVersion& version : key.versions) {
      if (version.provider == kKeyringProvider && !version.is_lost)
        (version.is_retired ? retired : needed).insert(version.reference);
    }
  }
  for (const std::string& id : needed) retired.erase(id);
  local_.set_retired(std::move(retired));
  PREDA_CO_CHECK(co_await local_.store(deadline));
  co_await fetch_missing(std::move(needed), deadline);
  co_return Result<void>{};
}

Task<void> KeyringProvider::fetch_missing(std::set<std::string> needed, Instant deadline) {
  const auto is_present = [this](const std::string& id) {
    return local_.keys().find(id) != nullptr;
  };
  std::erase_if(needed, is_present);
  if (!needed.empty()) {
    const auto nodes = co_await fetch_members(&meta_, deadline);
    TaskGroup calls{env_.executor, env_.clock};
    for (const NodeRecord& node : nodes ? *nodes : std::vector<NodeRecord>{}) {
      if (node.node != self_) calls.spawn(try_fetch_from(node.node, deadline));
    }
    (void)co_await calls.join();
    std::erase_if(needed, is_present);
  }
  if (!needed.empty() && needed != missing_)
    telemetry::log_error(
        fmt::format("failed to find {}s on any reachable node; requests that need them get 503. "
                    "Restore them with `predastore secret confirm` or `predastore kms import`",
                    kind_.noun),
        {{"key_ids", fmt::format("{}", fmt::join(needed, " "))}});
  missing_ = std::move(needed);
}

Task<void> KeyringProvider::try_fetch_from(NodeId node, Instant deadline) {
  (void)co_await fetch_from(node, "", deadline);
}

Task<Result<void>> KeyringProvider::fetch_from(NodeId node, std::string_view request,
                                               Instant deadline) {
  const Instant call_deadline = std::min(deadline, env_.clock.now() + kKeyPeerTimeout);
  BufferChain body;
  if (!request.empty()) body = secret_body(crypto::Secret{std::string{request}});
  const Result<Buffer> response =
      co_await client_.call(node, kind_.fetch, std::move(body), call_deadline);
  if (!response) co_return response.error();
  Result<Keyring> keys = decode_keyring(response->text());
  if (!keys) co_return keys.error();
  std::erase_if(keys->entries, [this](const KeyringEntry& entry) {
    return local_.keys().find(entry.id) != nullptr || local_.is_retired(entry.id);
  });
  if (keys->entries.empty()) co_return Result<void>{};
  telemetry::log_info(fmt::format("fetched {}s from another node", kind_.noun),
                      {{"keys", keys->entries.size()}});
  co_return co_await store_here(*std::move(keys), deadline);
}

Task<Result<std::string>> KeyringProvider::create_version(MasterKey key, std::string external_name,
                                                          Instant deadline) {
  if (!external_name.empty())
    co_return make_error(ErrorCode::InvalidArgument, "keys in a keyring have no external name");
  PREDA_CO_CHECK(co_await local_.store(deadline));
  PREDA_CO_TRY(const KeyringEntry entry, choose_entry(key));
  Keyring keys;
  keys.add(entry);
  PREDA_CO_CHECK(co_await distribute(std::move(keys), deadline));
  co_return entry.id;
}

// A new master key adopts an unused entry with its name: the operator's, or that of a failed
// attempt. A rotation generates a fresh key unless the operator maintains the file.
Result<KeyringEntry> KeyringProvider::choose_entry(const MasterKey& key) const {
  if (key.versions.empty() || local_.is_read_only()) {
    const std::vector<KeyringEntry>& entries = local_.keys().entries;
    const auto unused = std::find_if(entries.rbegin(), entries.rend(), [&key](const auto& entry) {
      return entry.name == key.name &&
             std::ranges::count(key.versions, entry.id, &KeyVersion::reference) == 0;
    });
    if (unused != entries.rend()) return *unused;
  }
  if (!local_.is_read_only()) return generate_keyring_entry(key.name);
  return make_error(ErrorCode::InvalidArgument,
                    fmt::format("the keyring {0} is read-only and has no unused key named {1}. Add "
                                "the line `key {1} BASE64` with 32 random bytes on every node",
                                local_.status().path, key.name));
}

// The first round does not wait long for nodes that are down. The second one waits for slow voters.
Task<Result<void>> KeyringProvider::distribute(Keyring keys, Instant deadline) {
  PREDA_CO_TRY(std::vector<NodeRecord> nodes, co_await fetch_members(&meta_, deadline));
  StoreResults results;
  // The caller still needs time to record the key.
  const Instant now = env_.clock.now();
  const Instant first_deadline = now + std::min<Duration>((deadline - now) / 2, kKeyPeerTimeout);
  co_await store_on_all(nodes, keys, &results, first_deadline);
  if (check_voter_majority(nodes, results, kind_.noun)) co_return Result<void>{};
  std::erase_if(nodes, [](const NodeRecord& node) { return !node.is_voter; });
  const Instant last_deadline = std::min(deadline, env_.clock.now() + kKeyringRunTimeout);
  co_await store_on_all(nodes, keys, &results, last_deadline);
  co_return check_voter_majority(nodes, results, kind_.noun);
}

Task<Result<void>> KeyringProvider::distribute_to_all(Keyring keys, Instant deadline) {
  PREDA_CO_TRY(const std::vector<NodeRecord> nodes, co_await fetch_members(&meta_, deadline));
  StoreResults results;
  co_await store_on_all(nodes, keys, &results, deadline);
  for (const NodeRecord& node : nodes) {
    if (const Result<void>& stored = results.at(node.node); !stored)
      co_return make_error(ErrorCode::Unavailable,
                           fmt::format("node {} has not stored the {}: {}", node.name, kind_.noun,
                                       stored.error().detail));
  }
  co_return Result<void>{};
}

Task<Result<void>> KeyringProvider::load_every_file(Instant deadline) {
  PREDA_CO_CHECK(co_await local_.load(deadline));
  const KeyringStatus status = local_.status();
  if (status.problems.empty()) co_return Result<void>{};
  co_return make_error(ErrorCode::Unavailable, status.problems.front());
}

Task<Result<void>> KeyringProvider::fetch_from_all(Instant deadline) {
  PREDA_CO_CHECK(co_await load_every_file(deadline));
  PREDA_CO_TRY(const std::vector<NodeRecord> nodes, co_await fetch_members(&meta_, deadline));
  for (const NodeRecord& node : nodes) {
    if (node.node == self_) continue;
    const Result<void> fetched = co_await fetch_from(node.node, kFromEveryFile, deadline);
    if (!fetched)
      co_return make_error(ErrorCode::Unavailable,
                           fmt::format("node {} may have the {}, but did not send its keys: {}",
                                       node.name, kind_.noun, fetched.error().detail));
  }
  co_return Result<void>{};
}

Task<Result<void>> KeyringProvider::copy_to(NodeId node, Instant deadline) {
  if (local_.keys().entries.empty()) co_return Result<void>{};
  StoreResults results;
  deadline = std::min(deadline, env_.clock.now() + kKeyringRunTimeout);
  co_await store_on(node, local_.keys(), &results, deadline);
  if (results.at(node)) co_return Result<void>{};
  co_return make_error(ErrorCode::Unavailable,
                       fmt::format("the node has not stored the {}: {}", kind_.noun,
                                   results.at(node).error().detail));
}

Task<void> KeyringProvider::notify_nodes(Instant deadline) {
  const auto nodes = co_await fetch_members(&meta_, deadline);
  if (!nodes) co_return;
  StoreResults ignored;
  const Keyring no_keys;
  const Instant call_deadline = std::min(deadline, env_.clock.now() + kKeyPeerTimeout);
  co_await store_on_all(*nodes, no_keys, &ignored, call_deadline);
}

// Skips the nodes that have already succeeded.
Task<void> KeyringProvider::store_on_all(std::vector<NodeRecord> nodes, Keyring keys,
                                         StoreResults* results, Instant deadline) {
  TaskGroup calls{env_.executor, env_.clock};
  for (const NodeRecord& node : nodes) {
    const auto earlier = results->find(node.node);
    if (earlier == results->end() || !earlier->second)
      calls.spawn(store_on(node.node, keys, results, deadline));
  }
  (void)co_await calls.join();
}

Task<void> KeyringProvider::store_on(NodeId node, Keyring keys, StoreResults* results,
                                     Instant deadline) {
  Result<void> stored;
  if (node == self_) {
    stored = co_await store_here(std::move(keys), deadline);
  } else {
    BufferChain body = secret_body(encode_keyring(keys));
    const auto response = co_await client_.call(node, kind_.store, std::move(body), deadline);
    if (!response) stored = response.error();
  }
  results->insert_or_assign(node, std::move(stored));
}

// Keys that cannot be stored stay in memory, so the node can still serve requests.
Task<Result<void>> KeyringProvider::store_here(Keyring keys, Instant deadline) {
  if (keys.entries.empty()) {
    co_await synchronize(deadline);
    if (before_store) (void)co_await before_store(deadline);
    co_return Result<void>{};
  }
  const auto is_new = [this](const KeyringEntry& entry) {
    return local_.keys().find(entry.id) == nullptr;
  };
  const auto added = static_cast<std::size_t>(std::ranges::count_if(keys.entries, is_new));
  if (local_.keys().entries.size() + added > kKeyringKeysMax)
    co_return make_error(
        ErrorCode::NoSpace,
        fmt::format("a keyring holds at most {} keys. Retire old key versions", kKeyringKeysMax));
  for (const KeyringEntry& entry : keys.entries) local_.add(entry);
  Result<void> prepared;
  if (before_store) prepared = co_await before_store(deadline);
  PREDA_CO_CHECK(co_await local_.store(deadline));
  if (!prepared) co_return prepared;
  const auto is_durable = [this](const KeyringEntry& entry) { return local_.is_durable(entry.id); };
  if (std::ranges::all_of(keys.entries, is_durable) && kind_.reads_back) {
    PREDA_CO_CHECK(co_await local_.load(deadline));
  }
  if (std::ranges::all_of(keys.entries, is_durable)) co_return Result<void>{};
  const KeyringStatus status = local_.status();
  if (!status.problems.empty()) co_return make_error(ErrorCode::Io, status.problems.front());
  const char* reason = status.is_read_only ? "is read-only and lacks" : "did not store";
  co_return make_error(ErrorCode::Io,
                       fmt::format("the keyring {} {} the key", status.path, reason));
}

Task<void> KeyringProvider::answer(rpc::Call call) {
  Result<crypto::Secret> response = co_await respond(&call);
  if (!response) {
    co_await call.answer(response.error());
    co_return;
  }
  BufferChain body = secret_body(*std::move(response));
  co_await call.answer(std::move(body));
}

// A certificate is not enough: the metadata must list the caller now.
Task<Result<crypto::Secret>> KeyringProvider::respond(rpc::Call* call) {
  const Instant deadline = std::min(call->deadline(), env_.clock.now() + kKeyringRunTimeout);
  PREDA_CO_TRY(const std::vector<NodeRecord> nodes, co_await fetch_members(&meta_, deadline));
  if (std::ranges::count(nodes, call->peer(), &NodeRecord::node) == 0)
    co_return make_error(ErrorCode::Unauthorized, "only members of the cluster exchange keys");
  if (call->type() == kind_.store) {
    PREDA_CO_TRY(Keyring keys, decode_keyring(call->body().text()));
    PREDA_CO_CHECK(co_await store_here(std::move(keys), deadline));
    co_return crypto::Secret{};
  }
  if (call->body().text() == kFromEveryFile) {
    PREDA_CO_CHECK(co_await load_every_file(deadline));
  } else if (!local_.is_loaded()) {
    PREDA_CO_CHECK(co_await local_.load(deadline));
  }
  co_return encode_keyring(local_.keys());
}

}  // namespace predastore::kms
