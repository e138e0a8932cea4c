#include "node/node.h"

#include <algorithm>

#include "admin/member_api.h"
#include "base/build_name.h"
#include "base/codec.h"
#include "meta/queries/own_nodes.h"
#include "meta/state/keys.h"
#include "model/node_digest.h"
#include "node/copies/follow_drives.h"
#include "node/members/founders.h"
#include "node/node_parts.h"
#include "raft/copies/copies.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::node {

namespace {

constexpr Duration kRetryAfter = 200ms;
constexpr Duration kAttemptTimeout = 5s;
constexpr Duration kLeaderTimeout = 1s;
constexpr Duration kAddressesInterval = 1s;
constexpr std::size_t kEarlyDamageMax = 100'000;

std::string meta_directory(const Config& config) { return config.data_dir + "/meta"; }

Environment metadata_env_of(Environment env, const NodeOptions& options) {
  if (!options.metadata_threads.has_value()) return env;
  const MetadataThreads& threads = *options.metadata_threads;
  return Environment{env.executor, env.clock, env.random, *threads.files, *threads.blocking};
}

}  // namespace

Node::Node(Environment env, net::Transport& transport, NodeOptions options)
    : env_(env),
      metadata_env_(metadata_env_of(env, options)),
      transport_(transport),
      options_(std::move(options)),
      parts_(std::make_unique<Parts>(env, config().node_id, transport)) {}

Node::~Node() = default;

Task<Result<std::unique_ptr<Node>>> Node::open(Environment env, net::Transport& transport,
                                               NodeOptions options) {
  limit_founders(options.config.nodes);
  std::unique_ptr<Node> node{new Node{env, transport, std::move(options)}};
  for (const NodeEntry& entry : node->config().nodes) {
    if (entry.id != node->config().node_id) transport.set_address(entry.id, entry.cluster_address);
  }
  const Result<void> opened = co_await node->open_parts();
  if (!opened) {
    // A drive is closed before it goes, even if the rest could not be opened.
    if (node->parts_->drives) (void)co_await node->parts_->drives->close();
    co_return opened.error();
  }
  node->attach_ping();
  node->open_identity();
  co_return std::move(node);
}

Task<Result<void>> Node::open_parts() {
  PREDA_CO_CHECK(co_await open_drives());
  const Result<void> opened = co_await open_metadata();
  if (!opened && options_.copies) {
    const ErrorCode code = opened.error().code;
    if (code == ErrorCode::Io || code == ErrorCode::NoSpace || code == ErrorCode::Corruption)
      (void)co_await options_.copies->leave(opened.error().to_string());
  }
  PREDA_CO_CHECK(opened);
  co_return co_await open_services();
}

// What a drive finds while it is opened waits until there is somebody to repair it.
void Node::note_damage(const ShardKey& key) {
  if (parts_->repairer) {
    parts_->repairer->report_damage(key);
  } else if (parts_->early_damage.size() < kEarlyDamageMax) {
    parts_->early_damage.insert(key);
  }
}

// A copy of another machine is to find out what it is before it votes, stores or answers anything.
Task<void> Node::run() {
  Parts& parts = *parts_;
  parts.server.serve_only(kPresence);
  parts.serving.spawn(parts.server.run());
  parts.duties.spawn(parts.groups.run());
  if (options_.presence) parts.duties.spawn(parts.identity->run());
  co_await parts.identity->wait_until_clear();
  serving_since_ = env_.clock.now();
  parts.server.serve_all();
  parts.serving.spawn(parts.replica->run());
  parts.duties.spawn(parts.meta->run());
  parts.duties.spawn(parts.peers->run());
  parts.duties.spawn(parts.saver->run());
  parts.duties.spawn(parts.clocks.run([this] { return others(); }));
  if (options_.run_repair) {
    parts.duties.spawn(parts.repairer->run());
    parts.duties.spawn(parts.care->run());
    parts.duties.spawn(parts.balance->run());
    parts.duties.spawn(parts.adopter->run());
  }
  if (options_.run_repair) parts.duties.spawn(parts.growing->run());
  parts.duties.spawn(parts.promotions->run());
  parts.duties.spawn(parts.votes->run());
  parts.duties.spawn(parts.automatic_growth->run());
  parts.duties.spawn(find_leader());
  parts.duties.spawn(keep_addresses());
  parts.duties.spawn(keep_members_file());
  parts.duties.spawn(parts.registry->run());
  parts.duties.spawn(parts.upgrades->run());
  parts.duties.spawn(parts.backups->run());
  parts.duties.spawn(store_root_key());
  parts.duties.spawn(watch_room());
  if (options_.copies) parts.duties.spawn(follow_drives(metadata_env_, this, options_.copies));
  is_running_ = true;
  parts.running.notify_all();
  (void)co_await parts.serving.join();
  (void)co_await parts.duties.join();
}

Task<void> Node::wait_until_running() {
  while (!is_running_) co_await parts_->running.wait();
}

void Node::give_up() { parts_->meta->give_up(); }

// First nobody asks any more, then what would have answered goes; the stores last.
Task<void> Node::stop() {
  is_stopping_ = true;
  Parts& parts = *parts_;
  parts.stopping.notify_all();
  parts.identity->stop();
  parts.groups.stop();
  co_await wait_until_running();
  give_up();
  parts.repairer->stop();
  parts.peers->stop();
  parts.clocks.stop();
  parts.care->stop();
  parts.saver->stop();
  parts.balance->stop();
  parts.growing->stop();
  parts.promotions->stop();
  parts.votes->stop();
  parts.automatic_growth->stop();
  parts.registry->stop();
  parts.upgrades->stop();
  parts.backups->stop();
  parts.adopter->stop();
  co_await parts.replica->stop();
  co_await transport_.stop();
  (void)co_await parts.serving.join();
  co_await parts.meta->stop();
  (void)co_await parts.duties.join();
  co_await stop_stores();
  if (options_.copies) co_await options_.copies->close();
  const Result<void> closed = co_await parts.drives->close();
  if (!closed) telemetry::log_warn("close the drives", {{"error", closed.error().to_string()}});
}

// The first key of a new cluster comes from a file that every node has; whichever node is first
// puts it into the metadata. It is done once: the key may have been disabled or removed since.
Task<void> Node::store_root_key() {
  if (!options_.root_key) co_return;
  while (!is_stopping_) {
    const Instant deadline = env_.clock.now() + kAttemptTimeout;
    access::AccessKey key = *options_.root_key;
    const Result<void> stored = co_await parts_->keys->create_first(std::move(key), deadline);
    if (stored) {
      const auto secret = co_await parts_->keys->secret_of(options_.root_key->id, deadline);
      parts_->keys->forget(options_.root_key->id);
      if (secret && *secret && **secret != options_.root_key->secret)
        telemetry::log_warn(
            "ignored the secret in s3.root_key_file because the cluster stores a different secret "
            "for this key. Use `predastore key rotate` to change a secret",
            {{"file", config().root_key_file}, {"access_key_id", options_.root_key->id}});
      co_return;
    }
    (void)co_await parts_->stopping.wait_until(env_.clock.now() + kRetryAfter);
  }
}

void Node::attach_ping() {
  parts_->server.handle(rpc::MessageType::ping, [this](rpc::Call call) -> Task<void> {
    return answer_ping(std::move(call));
  });
  parts_->server.handle(kClock,
                        [this](rpc::Call call) { return parts_->clocks.answer(std::move(call)); });
  parts_->server.handle(kRepairChunk, [this](rpc::Call call) -> Task<void> {
    return parts_->peers->answer(std::move(call));
  });
}

void Node::open_identity() {
  Identity::Access access;
  access.self = config().node_id;
  access.nodes = [this] {
    std::vector<NodeId> nodes;
    for (const NodeRecord& node : parts_->registry->nodes()) nodes.push_back(node.node);
    return nodes;
  };
  access.refuse = options_.refuse;
  access.groups = &parts_->groups;
  parts_->identity =
      std::make_unique<Identity>(env_, parts_->open_client, options_.presence, access);
  parts_->server.handle(kPresence, [this](rpc::Call call) -> Task<void> {
    return parts_->identity->answer(std::move(call));
  });
}

Task<void> Node::answer_ping(rpc::Call call) {
  BufferChain body{Buffer::take(encode_node_status(status()))};
  co_await call.answer(std::move(body));
}

Task<Result<NodeStatus>> Node::ping(NodeId node, Instant deadline) {
  if (node == config().node_id) co_return status();
  BufferChain body;
  PREDA_CO_TRY(const Buffer answer, co_await parts_->client.call(node, rpc::MessageType::ping,
                                                                 std::move(body), deadline));
  co_return decode_node_status(answer);
}

std::vector<NodeId> Node::others() const {
  std::vector<NodeId> others;
  if (!parts_->registry) return others;
  for (const NodeRecord& node : parts_->registry->nodes()) {
    if (node.node != config().node_id) others.push_back(node.node);
  }
  return others;
}

Task<std::vector<Duration>> Node::clock_offsets(Instant deadline) {
  return parts_->clocks.offsets(others(), deadline);
}

std::optional<Duration> Node::clock_ahead(NodeId node) const {
  return parts_->clocks.time().ahead(node);
}

Task<Result<void>> Node::wait_until_ready(Instant deadline) {
  for (;;) {
    const Instant now = env_.clock.now();
    const Instant attempt_deadline = std::min(deadline, now + kAttemptTimeout);
    const auto state = co_await parts_->meta->cluster_state(attempt_deadline);
    if (state) co_return Result<void>{};
    if (env_.clock.now() + kRetryAfter >= deadline || is_stopping_) co_return state.error();
    (void)co_await parts_->stopping.wait_until(env_.clock.now() + kRetryAfter);
  }
}

bool Node::is_voter() const {
  for (const NodeEntry& entry : config().nodes) {
    if (entry.id == config().node_id) return entry.has_meta;
  }
  return true;
}

// Whether or not it votes: it may be told to, and without a replica it goes to the leader with
// everything.
Task<Result<void>> Node::open_replica() {
  MemberReplicaOptions options;
  options.directory = meta_directory(config());
  options.cluster = config().cluster_id;
  options.self = config().node_id;
  for (const NodeEntry& entry : config().nodes) {
    if (entry.has_meta) options.first_voters.push_back(entry.id);
  }
  options.holds_shards = parts_->drives->status().live_bytes > 0;
  options.is_founded = parts_->members_file->exists();
  options.growth = parts_->members_file->growth();
  options.note_promotion = [this](NodeId node, Instant deadline) {
    return parts_->meta->put_setting(admin::promotion_of(node), "1", deadline);
  };
  options.replica.election_timeout = options_.election_timeout;
  options.replica.heartbeat_interval = options_.heartbeat_interval;
  options.replica.log_bytes_max = options_.raft_log_bytes;
  options.replica.copies = options_.copies.get();
  options.replica.log_file_bytes = std::min<std::uint64_t>(8u << 20, options_.raft_log_bytes / 4);
  RemoteReplica::Ask ask = [this](NodeId node, Instant deadline) { return ping(node, deadline); };
  // Those that call know where the leader is, even if this node has lost all that it knew.
  RemoteReplica::Peers peers = [this] {
    std::vector<NodeId> known = others();
    for (const NodeId caller : parts_->callers) {
      if (std::ranges::find(known, caller) == known.end()) known.push_back(caller);
    }
    return known;
  };
  const MemberReplica::Parts parts{parts_->server, parts_->client, *parts_->state_machine};
  PREDA_CO_TRY(parts_->replica,
               co_await MemberReplica::open(metadata_env_, std::move(options), parts,
                                            std::move(ask), std::move(peers)));
  GroupGuard::Access groups;
  groups.data_directory = config().data_dir;
  groups.cluster = config().cluster_id;
  groups.group = [this] { return parts_->replica->group_id(); };
  groups.refuse = options_.refuse;
  groups.commit_index = [this] { return parts_->replica->status().commit_index; };
  groups.rollback = rollback_access();
  co_return co_await parts_->groups.open(std::move(groups));
}

Task<Result<void>> Node::open_metadata() {
  PREDA_CO_CHECK(co_await open_state());
  is_named_alone_ = config().nodes.size() == 1;
  co_await remember_nodes();
  PREDA_CO_CHECK(co_await open_replica());
  explain_missing_metadata();
  meta::MetaOptions meta_options;
  meta_options.self = config().node_id;
  if (is_voter()) meta_options.bootstrap = bootstrap();
  meta_options.write_epoch_interval = options_.write_epoch_interval;
  meta_options.flush = options_.flush;
  meta_options.others = [this] { return others(); };
  meta_options.stamp_time = [this] { return parts_->clocks.time().now(); };
  meta_options.wait_for_time = [this] { return parts_->clocks.wait_until_confirmed(); };
  parts_->meta =
      meta::ReplicatedMetaService::make(env_, std::move(meta_options), *parts_->state_machine,
                                        *parts_->replica, &parts_->server, &parts_->client);
  parts_->keys = std::make_unique<access::AccessKeys>(env_, *parts_->meta);
  if (options_.root_key) parts_->keys->expect_first(options_.root_key->id);
  parts_->registry =
      std::make_unique<Registry>(env_, config(), transport_, *parts_->meta, options_.refuse_peers,
                                 [this] { return parts_->server.was_reached(); });
  parts_->registry->when_removed([this] {
    telemetry::log_error(
        "this node was removed from the cluster: it serves nothing any more; "
        "`predastore node join --drives-of` gives its data back",
        {{"node", telemetry::node_name(config().node_id)}});
    give_up();
  });
  open_upgrades();
  open_backups();
  co_return Result<void>{};
}

void Node::open_backups() {
  ScheduledBackups::Parts parts{
      *parts_->meta,    *parts_->state_machine,   *parts_->replica,
      options_.open_kv, meta_directory(config()), [this] { return is_leader(); }};
  parts_->backups = std::make_unique<ScheduledBackups>(env_, std::move(parts));
}

void Node::open_upgrades() {
  UpgradeOptions options;
  options.interval = options_.upgrade_interval;
  options.wait = options_.upgrade_wait;
  options.write_epoch_interval = options_.write_epoch_interval;
  Upgrades::Access access;
  access.ask = [this](NodeId node, Instant deadline) { return ping(node, deadline); };
  access.is_active = [this] { return is_leader(); };
  parts_->upgrades = std::make_unique<Upgrades>(env_, options, *parts_->meta, std::move(access));
  parts_->server.admit_by([this](NodeId peer, rpc::MessageType type) -> Result<void> {
    if (type != kPresence) {
      PREDA_CHECK(parts_->groups.admit(peer, type));
    }
    parts_->callers.insert(peer);
    return parts_->upgrades->admit(peer, type);
  });
}

// Nodes that are not durable in this replica come with what the leader sends: it must be asked
// before the metadata can be read, and so its address must be known.
Task<void> Node::find_leader() {
  while (!is_stopping_) {
    const std::vector<NodeRecord> nodes = co_await meta::nodes_known_to(*parts_->state_machine);
    for (const NodeRecord& node : nodes) {
      const auto configured = std::ranges::find(config().nodes, node.node, &NodeEntry::id);
      const bool is_new = is_named_alone_ || configured == config().nodes.end();
      if (is_new && node.node != config().node_id)
        transport_.set_address(node.node, node.cluster_address);
    }
    const auto state = co_await parts_->meta->cluster_state(env_.clock.now() + kLeaderTimeout);
    if (state) co_return;
    (void)co_await parts_->stopping.wait_until(env_.clock.now() + kRetryAfter);
  }
}

// A replica that was started again can answer its leader, and so get what it lacks, only if it
// knows where the leader is: from its configuration, or from what was durable here. That happens
// seldom by itself, so it is done whenever the nodes or their addresses have changed.
Task<void> Node::keep_addresses() {
  std::uint64_t durable = node_digest(co_await meta::nodes_known_to(*parts_->state_machine));
  while (!is_stopping_) {
    (void)co_await parts_->stopping.wait_until(env_.clock.now() + kAddressesInterval);
    if (is_stopping_ || node_digest(parts_->registry->nodes()) == durable) continue;
    const std::vector<NodeRecord> known = co_await meta::nodes_known_to(*parts_->state_machine);
    const Result<void> flushed = co_await parts_->state_machine->flush();
    if (flushed) durable = node_digest(known);
  }
}

// What Raft's log has made so far. A damaged state is put aside and made again from the log; where
// the log no longer has its beginning, the replica is damaged as a whole, and replaced.
Task<Result<void>> Node::open_state() {
  const std::string directory = meta_directory(config()) + "/state";
  const std::string aside = directory + ".damaged";
  auto opened = co_await meta::StateMachine::open_in(metadata_env_, directory, options_.open_kv);
  if (!opened && opened.error().code == ErrorCode::Corruption) {
    telemetry::log_error("put damaged metadata aside and make it again",
                         {{"directory", aside}, {"error", opened.error().to_string()}});
    PREDA_CO_CHECK(co_await env_.files.remove_tree(aside));
    PREDA_CO_CHECK(co_await env_.files.rename(directory, aside));
    PREDA_CO_CHECK(co_await env_.files.sync_directory(meta_directory(config())));
    opened = co_await meta::StateMachine::open_in(metadata_env_, directory, options_.open_kv);
  }
  if (!opened) co_return std::move(opened).error();
  parts_->state_machine = *std::move(opened);
  co_return Result<void>{};
}

meta::Bootstrap Node::bootstrap() const {
  meta::Bootstrap bootstrap;
  bootstrap.cluster_id = config().cluster_id;
  bootstrap.limits = options_.limits;
  bootstrap.vnodes_per_slot = config().tunables.vnodes_per_slot;
  bootstrap.feature_level = options_.first_level;
  bootstrap.is_administered_by_nodes = options_.is_administered_by_nodes;
  for (const NodeEntry& entry : config().nodes) {
    NodeRecord record;
    record.node = entry.id;
    record.name = entry.name;
    record.cluster_address = entry.cluster_address;
    record.s3_address = entry.s3_address;
    record.admin_address = entry.admin_address;
    record.is_voter = entry.has_meta;
    bootstrap.nodes.push_back(std::move(record));
  }
  if (config().nodes.size() >= config().rs.width()) return bootstrap;
  for (const NodeEntry& entry : config().nodes) {
    RingSlot slot;
    slot.slot = SlotId{static_cast<SlotId::raw_type>(bootstrap.slots.size())};
    slot.node = entry.id;
    slot.drives = entry.drives;
    bootstrap.slots.push_back(std::move(slot));
  }
  return bootstrap;
}

Task<Result<void>> Node::open_services() {
  const object::ObjectOptions options = object_options();
  PREDA_CO_CHECK(object::ChunkedObjectStore::check(options));
  parts_->stripes = std::make_shared<BufferPool>(chunk::ChunkOptions{}.pool_bytes);
  parts_->shared_objects.emplace(options);
  parts_->chunks = std::make_unique<chunk::ChunkService>(
      env_, *parts_->shards, chunk_options(), [this](const ShardKey& key) { note_damage(key); });
  parts_->objects = std::make_unique<object::ChunkedObjectStore>(
      env_, *parts_->meta, *parts_->chunks, options, *parts_->shared_objects);
  parts_->metered =
      std::make_unique<MeteredObjects>(parts_->meter, *parts_->objects, options_.has_room);
  open_repair();
  Growing::Services services{*parts_->meta,
                             *parts_->chunks,
                             *parts_->shards,
                             [this](const ShardKey& key) { note_damage(key); },
                             [this] { return parts_->peers->load(); },
                             config().is_rs_automatic};
  parts_->growing =
      std::make_unique<Growing>(env_, config().node_id, services, [this] { return is_leader(); });
  parts_->promotions = std::make_unique<Promotions>(env_, *parts_->meta, *parts_->replica,
                                                    [this] { return is_leader(); });
  parts_->votes = std::make_unique<Votes>(
      env_, *parts_->meta, *parts_->replica,
      [this](NodeId node, Instant deadline) { return ping(node, deadline); });
  parts_->automatic_growth = std::make_unique<AutomaticGrowth>(
      env_, config(), *parts_->meta,
      AutomaticGrowth::Access{
          [this](NodeId node, Instant deadline) { return ping(node, deadline); },
          [this] { return is_leader(); }});
  repair::DriveCareOptions care = options_.care;
  care.report_interval = options_.write_epoch_interval;
  parts_->care = std::make_unique<repair::DriveCare>(env_, config().node_id, care, *parts_->meta,
                                                     *parts_->drives, *parts_->gate);
  repair::DriveBalanceOptions balance = options_.balance;
  balance.self = config().node_id;
  balance.note_path = config().data_dir + "/drives.moving";
  balance.watermarks = {config().near_full_percent / 100.0, config().full_percent / 100.0};
  balance.load = [this] { return parts_->meter.load(); };
  parts_->balance = std::make_unique<repair::DriveBalance>(env_, std::move(balance), *parts_->meta,
                                                           *parts_->drives);
  repair::AdoptOptions adopt;
  adopt.self = config().node_id;
  adopt.configured_nodes = parts_->registry->nodes();
  parts_->adopter = std::make_unique<repair::Adopter>(env_, adopt, *parts_->meta,
                                                      parts_->care->own_shards(), *parts_->shards);
  parts_->care->may_sweep = [this] { return parts_->adopter->is_done(); };
  for (const ShardKey& key : parts_->early_damage) parts_->repairer->report_damage(key);
  parts_->early_damage.clear();
  co_return Result<void>{};
}

void Node::open_repair() {
  HealPeers::Access access;
  access.self = config().node_id;
  access.nodes = [this] {
    std::vector<NodeId> nodes;
    for (const NodeRecord& node : parts_->registry->nodes()) nodes.push_back(node.node);
    return nodes;
  };
  access.ask = [this](NodeId node, Instant deadline) { return ping(node, deadline); };
  access.is_active = [this] { return is_leader(); };
  access.repair_here = [this](repair::RepairOrder order) {
    return parts_->repairer->repair(order);
  };
  parts_->peers = std::make_unique<HealPeers>(env_, parts_->client, std::move(access));
  repair::RepairOptions options;
  options.heal.interval = options_.repair_interval;
  options.report_interval = options_.repair_interval;
  repair::Repairer::Loads loads;
  loads.node = [this] { return parts_->meter.load(); };
  loads.cluster = [this] { return parts_->peers->load(); };
  parts_->repairer = std::make_unique<repair::Repairer>(
      env_, options, *parts_->meta, *parts_->chunks, *parts_->shards, *parts_->peers,
      [this] { return is_leader(); }, std::move(loads));
}

bool Node::is_leader() const { return parts_->replica->status().role == raft::ReplicaRole::leader; }

NodeStatus Node::status() const {
  NodeStatus status;
  status.node = config().node_id;
  status.replica = parts_->replica->status();
  status.drive = parts_->drives->status();
  status.drives = parts_->drives->drives();
  status.upkeep = parts_->care->status();
  status.heal = parts_->repairer->status();
  status.node_digest = node_digest(parts_->registry->nodes());
  status.clones = parts_->identity->clones();
  status.version = build_name();
  status.feature_level = options_.known_level;
  status.is_starting = is_starting_;
  status.is_adopting = options_.run_repair && !parts_->adopter->is_done();
  const Instant now = env_.clock.now();
  if (is_running_) status.uptime = now - serving_since_;
  status.uploads = parts_->shared_objects->uploads->summary(now);
  return status;
}

RsConfig Node::rs() const { return parts_->automatic_growth->rs(); }
meta::MetaService& Node::meta() { return *parts_->meta; }
const Registry& Node::registry() const { return *parts_->registry; }
ScheduledBackups& Node::backups() { return *parts_->backups; }
const Upgrades& Node::upgrades() const { return *parts_->upgrades; }
object::ObjectStore& Node::objects() { return *parts_->metered; }
access::AccessKeys& Node::keys() { return *parts_->keys; }
shard::ShardService& Node::shards() { return *parts_->shards; }
shard::DriveSet& Node::drives() { return *parts_->drives; }
repair::DriveCare& Node::care() { return *parts_->care; }
const repair::DriveBalance& Node::balance() const { return *parts_->balance; }
raft::Replica& Node::replica() { return *parts_->replica; }
MemberReplica& Node::members() { return *parts_->replica; }
meta::StateMachine& Node::state() { return *parts_->state_machine; }

}  // namespace predastore::node
